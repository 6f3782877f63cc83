#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/metadata/links/link_messages.h"

// The verb `survey`: a broker describes the copies of a link that it leads.
namespace muir::server {

// The end of a copy at the beginning of a drill.
struct CopyEnd {
  Uuid topic_id;
  std::int32_t partition = 0;
  std::int64_t end = 0;
  std::int32_t leader_epoch = 0;  // The drill has written in higher ones.
};
BOOST_DESCRIBE_STRUCT(CopyEnd, (), (topic_id, partition, end, leader_epoch))

struct SurveyOptions {
  bool lists_producers = false;
  // Describes these topics instead, which need not be copies, and lists their epochs.
  std::vector<Uuid> topics;
  // The leaders first truncate these copies, if the link has this phase_version.  They leave out those that are longer.
  std::vector<CopyEnd> ends;
  std::int64_t phase_version = -1;
};
BOOST_DESCRIBE_STRUCT(SurveyOptions, (), (lists_producers, topics, ends, phase_version))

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
  WrittenRanges data;         // The records, without markers, that this leader has copied during the present switch.
  std::int64_t idle_ms = -1;  // The time since it copied a record that the source had just got.  -1: never.
  bool is_lost_at_source = false;   // The copy has records that the source has lost, and waits for the operator.
  bool is_retrying = false;         // The last attempt to copy has failed, and the next one may succeed.
  bool has_enough_replicas = true;  // As min.insync.replicas demands.
};
BOOST_DESCRIBE_STRUCT(SurveyedPartition, (),
                      (topic_id, partition, leader_epoch, start, end, high_watermark, source_end, source_epoch,
                       last_plain_offset, highest_producer_id, copied_bytes, is_settled, lag, problem, producers,
                       epochs, data, idle_ms, is_lost_at_source, is_retrying, has_enough_replicas))

// In a phase without copying, no append is in progress when a broker responds, and none follows.
using CopySurvey = std::vector<SurveyedPartition>;

}  // namespace muir::server
