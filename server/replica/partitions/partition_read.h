#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "storage/disk/disk.h"
#include "storage/replication/truncation.h"
#include "wire/base/clock.h"
#include "wire/base/ids.h"
#include "wire/base/result.h"

namespace muir::server {

// The replica id of tools that inspect replicas, and of brokers that fetch for a repair.
inline constexpr std::int32_t kDebuggingConsumer = -2;
// With this empty tagged field, such a Fetch of a broker also gets the records that are not known to be committed.
inline constexpr std::uint32_t kRepairFetchTag = 10'000;

// How far a reader may see.
enum class FetchIsolation {
  log_end,         // A follower.
  high_watermark,  // read_uncommitted.
  txn_committed,   // read_committed: up to the last stable offset.
};

// Who fetches, and how: what holds for all partitions of one request.
struct FetchReader {
  FetchIsolation isolation = FetchIsolation::high_watermark;
  bool leader_only = true;           // False: a follower may respond too (KIP-392).
  NodeId follower = kNoNode;         // The replica that fetches; none: a consumer.
  std::int64_t follower_epoch = -1;  // Its broker epoch, since version 15.
  // The brokers in the consumer's rack (KIP-392).  Null: it has no preference.
  std::shared_ptr<const std::vector<NodeId>> near;
  // False for the fetch of a repair: two replicas with the same damage would wait for each other.
  bool waits_for_repair = true;
};

// How long a read waits for records that are only in the remote store.
enum class RemoteWait : std::uint8_t {
  always,  // Up to remote.fetch.max.wait.ms.
  once,    // The same, unless an earlier fetch has waited for them in vain.  For a fetch that has other records.
  never,   // The store is not used.
};

// Limits a look-up by time in the remote store.
struct LookupTime {
  std::optional<Instant> began;          // Nothing: now.
  std::chrono::milliseconds timeout{0};  // 0: remote.list.offsets.request.timeout.ms.
};

// What one fetch wants of one partition.
struct PartitionFetch {
  Offset fetch_offset{};
  std::uint64_t bytes_max = 0;
  bool at_least_one_batch = false;            // Even if it is larger than bytes_max (KIP-74).
  std::optional<Epoch> current_leader_epoch;  // Nothing: unchecked.
  std::optional<Epoch> last_fetched_epoch;    // Given: look for divergence.
  Offset follower_log_start = kNoOffset;
  bool counts_as_fetch = true;  // False when the same request reads again: the follower has said nothing new.
  bool only_locates = false;    // The records will not be sent, so those of an encrypted log are not decrypted.
  RemoteWait remote_wait = RemoteWait::always;
};

struct AbortedTransaction {
  ProducerId producer_id;
  Offset first_offset;
  friend bool operator==(const AbortedTransaction&, const AbortedTransaction&) = default;
};

// What a partition gives to one fetch.  The slice pins its file; the bytes are read when they are sent.
// Decrypted and recent records are in a MemoryFile.
struct PartitionRead {
  // Returns whether the reader has to continue at another offset or replica.
  bool redirects() const { return diverging_epoch || preferred_read_replica != kNoNode; }

  Offset high_watermark = kNoOffset;
  Offset last_stable_offset = kNoOffset;
  Offset log_start_offset = kNoOffset;
  storage::FileSlice records;
  std::uint64_t readable_bytes = 0;  // Both as in storage::LogSlice.
  bool has_later_segment = false;
  // Nothing unless the isolation is txn_committed, as Kafka's null.
  std::optional<std::vector<AbortedTransaction>> aborted_transactions;
  std::optional<storage::EpochEnd> diverging_epoch;  // The reader's log went another way: no records (KIP-595).
  NodeId preferred_read_replica = kNoNode;           // Fetch there instead (KIP-392).
  std::uint64_t moves = 0;                           // Partition::moves() when it was read.
  // There is nothing to read, and until the partition moves the same fetch would neither get nor change anything.
  bool is_idle = false;
  bool is_remote = false;  // The offset is below the local log start.  A follower gets no records then.
};

}  // namespace muir::server
