#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace muir::simulation {

enum class ShareOutcome : std::int8_t { accept = 1, release = 2, reject = 3, renew = 4 };

// One delivery of a record to a member of a share group.
struct ShareDelivery {
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  int count = 0;
  std::string broker;
  std::chrono::steady_clock::time_point requested_at;
  ShareOutcome outcome = ShareOutcome::accept;

  bool finishes() const { return outcome == ShareOutcome::accept || outcome == ShareOutcome::reject; }
};

// Judges the deliveries of one topic to one share group.
class ShareHistory {
 public:
  explicit ShareHistory(int delivery_count_limit) : delivery_count_limit_(delivery_count_limit) {}

  // Adds a record that is known to be committed.
  void add_record(std::int32_t partition, std::int64_t offset, const std::string& value);
  void add_delivery(const ShareDelivery& delivery);
  // Adds a ShareFetch without a response, which may count as a delivery of any record.
  void add_lost_fetch(std::int32_t partition) { ++partitions_[partition].lost_fetches; }
  // Called before the request with the outcome is sent.
  void add_acknowledgement(const ShareDelivery& delivery);
  // Called after the broker has confirmed the outcome.
  void add_confirmation(const ShareDelivery& delivery);

  // Checks a group without lag.  A group that begins at the latest offset needs the records from its first delivery on.
  void check_complete(bool begins_at_latest) const;

  int delivery_count_limit() const { return delivery_count_limit_; }
  int deliveries() const { return deliveries_; }

 private:
  struct RecordState {
    std::string value;
    int deliveries = 0;
    bool may_be_finished = false;
    std::optional<std::chrono::steady_clock::time_point> finished_at;
    std::string finished_by;  // A broker.
  };
  struct PartitionState {
    std::map<std::int64_t, RecordState> records;
    int lost_fetches = 0;
  };

  RecordState& record_of(const ShareDelivery& delivery) {
    return partitions_[delivery.partition].records[delivery.offset];
  }
  void check_unfinished(const ShareDelivery& delivery);

  int delivery_count_limit_;
  std::map<std::int32_t, PartitionState> partitions_;
  int deliveries_ = 0;
};

}  // namespace muir::simulation
