#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/metadata/tiering/state_entries.h"
#include "wire/base/ids.h"

// The copies of logs that cannot be tiered (server/metadata/tiering/cluster-objects.md).
namespace muir::server {

// One object, with the batches from `begin` up to `end` as they are stored.
struct LogPiece {
  Offset begin{0};
  Offset end{0};
  Epoch last_epoch = kNoEpoch;
  std::int64_t size_bytes = 0;  // The total size of its batches.
  std::int64_t modified_ms = 0;
};

// The pieces that a log's leaders have uploaded since one of them began at the log start.
struct PieceChain {
  static constexpr std::string_view kFolder = "pieces/", kBatchesEntry = "batches";

  // Returns the `key` of a chain without the operator's key.  It changes with the store's key pair, if there is one.
  static std::string key_of_store(std::string_view key_pair_id);
  bool needs_secrets_key() const { return key.starts_with("secrets-"); }

  // These two are relative to the cluster's folder.
  static std::string prefix_of(const Uuid& topic_id, PartitionId partition);
  std::string name_of(const LogPiece& piece) const;

  // Returns the pieces from offset 0 up to the first gap.  They may overlap.
  std::span<const LogPiece> usable() const;
  Offset end() const;
  bool is_complete() const { return !usable().empty() && target <= end(); }
  std::int64_t size_bytes() const;

  Uuid topic_id;
  PartitionId partition{0};
  std::int64_t began_ms = 0;
  Offset target{0};              // The high watermark at that time.  Before it, keys are missing.
  std::string key;               // SecretsKey::object, or the result of key_of_store().
  std::vector<LogPiece> pieces;  // Sorted.
};

// The chains of each partition.  The oldest is first.
class PieceChains : public std::map<std::pair<Uuid, PartitionId>, std::vector<PieceChain>> {
 public:
  // `name` is relative to the cluster's folder.  Other objects than pieces are ignored.
  void add(std::string_view name, std::int64_t modified_ms = 0);
};

}  // namespace muir::server
