#pragma once

#include <map>
#include <memory>
#include <string>

#include "server/replica/encryption/wrapped_keys.h"
#include "storage/stores/object_store.h"

namespace muir::server {

// The tiered store of a broker.  `objects` is null without tiered storage.
struct KeyBucket {
  std::shared_ptr<storage::ObjectStore> objects;
  std::string key_prefix;
};

// The objects with the wrapped keys of one tenant.  They never change, so brokers can add keys at the same time.
// Format: storage/encryption/encrypted-segment.md.  All calls but keys() block.
// Owner: one thread at a time.
class KeyObjects {
 public:
  // `bucket` outlives this object.
  KeyObjects(const KeyBucket& bucket, const std::string& tenant);

  // Returns the keys that load() has found and add() has written.
  WrappedKeys keys() const;

  // Lists the objects, and reads the new ones.
  storage::StoreResult<> load();

  // Writes the missing keys as one object, so that a key appears together with the one that wraps it.
  storage::StoreResult<> add(const WrappedKeys& wanted);

  // Removes the loaded objects unless the store has a segment of the tenant.  Returns whether none is left.
  storage::StoreResult<bool> remove_if_unused();

 private:
  storage::ObjectStore& store_;
  const std::string prefix_;
  const std::string segment_prefix_;
  std::map<std::string, WrappedKeys> by_object_;
};

}  // namespace muir::server
