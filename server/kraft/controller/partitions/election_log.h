#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "server/kraft/controller/state/reported_logs.h"
#include "server/metadata/image/metadata_image.h"
#include "server/runtime/log_rate_limiter.h"
#include "wire/base/bytes.h"

namespace muir::server {

// Logs what the records of the active controller do to leaders and brokers.  Each kind of line about partitions has a
// rate limit.  Beyond it the lines are at the level DEBUG, and flush() logs how many there were.
// Owner: the ControllerService.
class ElectionLog {
 public:
  // Logs `frames`, which have changed `before` to `after`.  Returns whether they have left a partition without a leader
  // or given it a candidate, so that an unclean election may be due.  `logs` has what the election has compared.
  bool note(const MetadataImage& before, const MetadataImage& after, std::span<const ByteView> frames,
            std::string_view reason, Instant now, const ReportedLogs& logs = {});

  // Logs the numbers of events that had no line.  Called regularly.
  void flush(Instant now);

 private:
  struct Lines {
    LogRateLimiter limiter;
    std::uint64_t left_out = 0;

    bool admits(Instant now);
  };

  void note_leader(const TopicImage& topic, PartitionId index, const PartitionRegistration& before, bool is_best_log,
                   std::string_view reason, Instant now);
  void note_replaced(const TopicImage& topic, PartitionId index, NodeId broker, Instant now);

  Lines elections_;
  Lines unclean_elections_;
  Lines leaderless_;
  Lines replaced_;
  Instant next_flush_{};
};

}  // namespace muir::server
