#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "server/broker/links/source/cluster_survey.h"
#include "server/metadata/image/partition_key.h"

namespace muir::server {

// Computes the lag, the speed and the remaining time of a link from its surveys.  Pure.  Owner: the link's driver.
class LagMeter {
 public:
  void add(const MetadataImage& image, const ClusterSurvey& survey, Instant now);

  // Sets the figures of `status`, and adds the problems of copies.
  void describe(LinkStatus& status, bool lists_topics) const;

  std::size_t partition_count() const { return copied_bytes_.size(); }

 private:
  struct Reading {
    Instant at;
    double copied_bytes = 0;
    std::int64_t lag_records = 0;
  };

  std::map<std::string, CopyStatus> topics_;
  std::map<PartitionKey, std::int64_t> copied_bytes_;
  std::deque<Reading> readings_;  // The newest is last.
  std::string gap_;
  bool is_complete_ = false;
};

// Adds numbers that a source controls.  Negative ones count as zero, and the sum does not overflow.
std::int64_t bounded_sum(std::int64_t first, std::int64_t second);

}  // namespace muir::server
