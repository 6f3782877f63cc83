#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <utility>

#include "server/metadata/image/metadata_image.h"
#include "server/runtime/shard.h"
#include "storage/log/files/append_queue.h"

namespace muir::server {

// Proves that this broker's metadata is current, by a record that the controller commits and this broker applies
// (ADRs 129 and 132).  All times are of this process's steady clock.  Owner: the BrokerServer, on the shard `home`.
class MetadataLease {
 public:
  // Has the controller allocate a block of producer ids, and returns its start and end.
  using Allocate = std::function<Task<Result<std::pair<std::int64_t, std::int64_t>>>()>;

  // `published` is the variable with the image that all subscribers and shards have.  It outlives this.
  MetadataLease(Shard& home, const MetadataImagePtr& published, Allocate allocate)
      : home_(home), published_(published), allocate_(std::move(allocate)) {}

  // Returns whether all metadata that was committed before `time` is known to be published.  On any shard.
  bool covers(Instant time) const { return time <= covered_.load(); }
  // Like covers(), but renews the lease if necessary, and waits for that until `deadline`.  On any shard.
  Task<bool> confirm(Instant time, Instant deadline);

  // Returns true when all metadata that was committed before the call is published.  Callers share one request to the
  // controller.
  Task<bool> pass_barrier();
  void stop() { is_stopped_ = true; }

 private:
  Task<void> begin_renewal();
  Task<void> renew();
  Task<bool> commit_and_read_back();

  Shard& home_;
  const MetadataImagePtr& published_;
  const Allocate allocate_;
  std::atomic<Instant> covered_{Instant::min()};
  storage::AppendQueue turns_;
  std::uint64_t attempts_ = 0;
  bool has_last_passed_ = false;
  bool is_renewing_ = false;
  bool is_stopped_ = false;
};

}  // namespace muir::server
