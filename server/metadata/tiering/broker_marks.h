#pragma once

#include <string>

#include "server/metadata/tiering/store_claim.h"
#include "storage/raft/log_position.h"

namespace muir::server {

// A position in the metadata log, and the process that was registered for a broker there.  Each broker keeps a recent
// one in the store.  A cluster on copies of all disks, and an old copy of the store, contradict it (ADR 141).
struct BrokerMark {
  // Returns nothing if the broker is not registered.
  static std::optional<BrokerMark> of(const MetadataImage& image, NodeId broker);

  // Returns whether a cluster cannot have written the `stored` mark before this one.  `epoch_end` is the largest epoch
  // of its metadata log up to that of `stored`, and the offset at which the next one begins.
  bool contradicts(const BrokerMark& stored, storage::OffsetAndEpoch epoch_end) const;

  storage::OffsetAndEpoch last_record;
  std::string incarnation;
  std::int64_t broker_epoch = 0;  // The offset of the registration.
};

// The marks of one cluster in a store.  All functions but name_of() block.
class BrokerMarks {
 public:
  // `store` outlives this object.
  BrokerMarks(const TieredStore& store, StoreClaim claim) : store_(store), claim_(std::move(claim)) {}

  std::string name_of(NodeId broker) const;

  // Returns nothing if the mark is missing or damaged, or if another owner has written it.
  storage::StoreResult<std::optional<BrokerMark>> load(NodeId broker) const;
  // Also remembers the mark in `local_folder`.
  storage::StoreResult<> store(NodeId broker, const BrokerMark& mark, const std::string& local_folder) const;
  // Returns whether this node has stored a later mark under the same URL.
  bool is_outdated(const BrokerMark& stored, const std::string& local_folder) const;

  // Returns whether this node has stored its last mark from another folder or machine, so that it is a copy or has
  // moved.
  bool is_copied(const std::string& local_folder) const;
  // Returns whether this node has stored its last mark under another URL.
  bool has_used_other_store(const std::string& local_folder) const;

  storage::StoreResult<> remove_all() const;

 private:
  const TieredStore& store_;
  const StoreClaim claim_;
};

}  // namespace muir::server
