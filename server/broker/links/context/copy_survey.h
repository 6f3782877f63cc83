#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/metadata/links/link_messages.h"

// The verb `survey`: a broker describes the copies of a link that it leads.
namespace muir::server {

struct SurveyOptions {
  bool lists_producers = false;
  // Describes these topics instead, which need not be copies, and lists their epochs.
  std::vector<Uuid> topics;
};
BOOST_DESCRIBE_STRUCT(SurveyOptions, (), (lists_producers, topics))

struct SurveyedProducer {
  std::int64_t id = -1;
  std::int32_t epoch = -1;
  std::int32_t coordinator_epoch = -1;
  std::int64_t last_offset = -1;  // Markers do not count.
  std::int64_t last_timestamp = -1;
  std::int64_t open_from = -1;  // The first offset of its open transaction.
};
BOOST_DESCRIBE_STRUCT(SurveyedProducer, (), (id, epoch, coordinator_epoch, last_offset, last_timestamp, open_from))

struct SurveyedEpoch {
  std::int32_t epoch = -1;
  std::int64_t start = 0;
};
BOOST_DESCRIBE_STRUCT(SurveyedEpoch, (), (epoch, start))

struct SurveyedPartition {
  Uuid topic_id;
  std::int32_t partition = 0;
  std::int32_t leader_epoch = -1;
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::int64_t high_watermark = 0;
  std::int64_t source_end = -1;           // The last known high watermark there.
  std::int32_t source_epoch = -1;         // The source's leader epoch in which the copy was last found to match.
  std::int64_t last_plain_offset = -1;    // The last record without a producer id that this leader has copied.
  std::int64_t highest_producer_id = -1;  // Covers the batches that this leader has copied.
  std::int64_t copied_bytes = 0;          // By this leader.
  bool is_settled = false;                // Every in-sync replica is known to end exactly at `end`.
  LinkLag lag;
  std::string problem;
  std::vector<SurveyedProducer> producers;
  std::vector<SurveyedEpoch> epochs;
};
BOOST_DESCRIBE_STRUCT(SurveyedPartition, (),
                      (topic_id, partition, leader_epoch, start, end, high_watermark, source_end, source_epoch,
                       last_plain_offset, highest_producer_id, copied_bytes, is_settled, lag, problem, producers,
                       epochs))

// In a phase without copying, no append is in progress when a broker responds, and none follows.
using CopySurvey = std::vector<SurveyedPartition>;

}  // namespace muir::server
