#pragma once

#include <atomic>
#include <cstdint>
#include <functional>

#include "server/tenancy/tenant/draining_bytes.h"

namespace muir::server {

// The use that a tenant makes of this process.  It lasts through changes of the tenant's settings.  Used from every
// shard.
struct TenantUsage {
  static constexpr std::int64_t kProducerBytes = 256;       // The state of one producer in one partition.
  static constexpr std::int64_t kRemoteSegmentBytes = 256;  // The description of one segment in the tiered store.

  // Call this after a change of a figure that is reported.  A broker does not look at the figures of idle tenants.
  void note_change() {
    if (!is_changed && !is_changed.exchange(true) && on_first_change) on_first_change();
  }

  // Returns the bytes that max.stored.bytes limits, as far as this broker knows them.
  std::int64_t stored_bytes() const { return log_bytes + internal_bytes + stored_on_others; }

  std::atomic<std::int64_t> connections{0};     // Authenticated, and open now.
  std::atomic<std::int64_t> state_bytes{0};     // The memory that max.state.bytes limits.
  std::atomic<std::int64_t> internal_bytes{0};  // Its records in the internal partitions led here, with their replicas.
  std::atomic<std::int64_t> producer_bytes{0};  // The part of state_bytes that the producers in its logs hold.
  std::atomic<std::int64_t> remote_segment_bytes{0};  // The part for the descriptions of its remote segments.
  std::atomic<std::int64_t> log_bytes{0};             // The disk space of its logs, as far as it counts.
  std::atomic<std::int64_t> unmeasured_bytes{0};  // The part of log_bytes that Produce has added since the measurement.
  std::atomic<std::int64_t> stored_on_others{0};  // The bytes that the other brokers have reported.
  std::atomic<std::int64_t> remote_bytes{0};      // In the tiered store, for the partitions led here.

  // Totals since the start of the process:
  std::atomic<std::int64_t> requests{0};
  std::atomic<std::int64_t> produced_bytes{0};  // Sizes of Produce requests.
  std::atomic<std::int64_t> written_bytes{0};   // Sizes of the produced batches as the leader has stored them.
  std::atomic<std::int64_t> fetched_bytes{0};   // Sizes of Fetch responses.
  std::atomic<std::int64_t> read_bytes{0};      // Sizes of the batches in them.
  std::atomic<std::int64_t> cpu_microseconds{0};
  std::atomic<std::int64_t> logins{0};     // Successful authentications by SASL or TLS.
  std::atomic<std::int64_t> mutations{0};  // Changes of topics, settings, ACLs, users and quotas.

  // Topics and partitions that this broker has asked the controller for, and that are not in its image yet.
  std::atomic<std::int64_t> pending_topics{0};
  std::atomic<std::int64_t> pending_partitions{0};
  std::atomic<std::int64_t> pending_metadata_bytes{0};  // The same for settings of topics and groups.

  DrainingBytes recent_state_writes;   // Its records that the coordinators have appended.
  DrainingBytes recent_tombstones;     // The tombstones among them, which compaction keeps for a day.
  DrainingBytes recent_small_uploads;  // See admit_upload().

  std::atomic<bool> are_uploads_held{false};    // A broker reports that its small segments wait for a limit.
  std::atomic<bool> has_different_keys{false};  // The key files or commands of the running brokers disagree.

  std::atomic<bool> is_changed{false};    // The reader resets it before it reads the figures.
  std::function<void()> on_first_change;  // Set before the object is shared.  Runs on any thread.
};

}  // namespace muir::server
