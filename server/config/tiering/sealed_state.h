#pragma once

#include <memory>
#include <string>

#include "storage/objects/chunk_key.h"
#include "storage/stores/object_store.h"

// Encrypts the state of a cluster in its tiered store with the key pairs of its segments.  Format:
// server/metadata/tiering/cluster-objects.md.
namespace muir::server {

// Returns a store that encrypts the objects below `folder` with the pair `key_pair_id`, unless that is empty.  It
// leaves out those that say who owns the store.  get() returns any object decrypted.
std::shared_ptr<storage::ObjectStore> with_sealed_state(std::shared_ptr<storage::ObjectStore> objects,
                                                        std::string folder, storage::KeyPairRing pairs,
                                                        std::string key_pair_id);

// Returns an object that is not encrypted as it is.  Fails with `damaged` or `no_key`.
storage::StoreResult<OwnedBytes> unseal_state(OwnedBytes object, const storage::KeyPairRing& pairs);

}  // namespace muir::server
