#pragma once

#include <map>
#include <set>

#include "server/broker/tiering/tiering_context.h"
#include "server/metadata/tiering/log_pieces.h"

namespace muir::server {

// Uploads the logs that this broker leads, that a restore returns, and that cannot be tiered: compacted topics, schemas
// and usage (server/metadata/tiering/cluster-objects.md).  Owner: the StateUploader, on the first shard.
class PieceUploader {
 public:
  static constexpr std::string_view kSubject = "compacted topics";  // Failures are reported under this name.

  explicit PieceUploader(TieringContext& context) : context_(context) {}

  // Returns when each log is uploaded up to its high watermark, or has failed.  Beside another call it returns at once,
  // and that one begins another round.  With `sweeps` it also removes the pieces that no topic needs.
  Task<void> upload_round(bool sweeps);
  void note_deletion(const Uuid& topic_id);

  // The upload state of one partition that this broker leads.
  struct Log {
    Epoch leader_epoch = kNoEpoch;
    PieceChain chain;
    std::vector<PieceChain> former;  // They are removed when `chain` is complete.
    std::int64_t visited_ms = 0;     // The last time at which an upload read the log.
    std::uint64_t round = 0;         // The last round in which its upload finished or failed.
  };

 private:
  struct Work {
    PartitionKey key;
    std::string topic;
    Epoch leader_epoch;
    bool needs_key = false;
  };

  Task<std::vector<Work>> list_work();
  Task<storage::StoreResult<>> find_chains(const Work& work, Log& log);
  // Returns whether the log has more records.
  Task<storage::StoreResult<bool>> upload_some(const Work& work, Log& log);
  Task<storage::StoreResult<>> remove_chains(std::vector<PieceChain>& chains);
  Task<storage::StoreResult<>> sweep();
  Task<storage::StoreResult<>> with_store(std::function<storage::StoreResult<>()> work);

  TieringContext& context_;
  std::string folder_;
  std::optional<SecretsKey> key_;
  std::map<PartitionKey, Log> logs_;
  std::map<Uuid, Instant> removals_;  // When the pieces of these topics may be removed.
  std::uint64_t round_ = 0;
  Instant next_sweep_{};
  bool is_running_ = false;
  Pool pool_{1, Pool::Standing::background};
};

}  // namespace muir::server
