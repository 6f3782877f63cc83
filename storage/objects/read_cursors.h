#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "storage/objects/batch_window.h"
#include "storage/objects/segment_store.h"

namespace muir::storage {

// The end of a reader's last read.
struct ReadCursor {
  Uuid segment;
  BatchPlace place;
  std::size_t bytes_read = 0;  // Since the reader's last seek.
};

// Recognizes sequential readers by the offset that they request next.  They need no index, and get read-ahead.
// Any thread may use it.
class ReadCursors {
 public:
  static constexpr std::size_t kPerTenantMax = 1024;
  static constexpr std::chrono::seconds kIdleTimeMax{10};

  // Removes and returns the cursor that ends at `from`.  It may be in an earlier segment.
  std::optional<ReadCursor> take(const SegmentAddress& address, Offset from);
  void put(const SegmentAddress& address, Offset next, const ReadCursor& cursor);
  // Divides `bytes` among the tenants and then among the tenant's readers, including the caller.
  std::size_t share_of(const std::string& tenant, std::size_t bytes);

 private:
  using Time = std::chrono::steady_clock::time_point;
  struct Entry {
    Offset next;
    Uuid topic_id;
    PartitionId partition;
    ReadCursor cursor;
    Time expiry;
  };

  std::mutex mutex_;
  std::map<std::string, std::deque<Entry>> tenants_;  // The newest entry is first.
  Time next_sweep_;
};

}  // namespace muir::storage
