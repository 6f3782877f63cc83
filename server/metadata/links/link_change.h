#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/metadata/links/link_record.h"

namespace muir::server {

// Creates a copy, or makes an existing one match its source.  Partitions and leader epochs never decrease.
struct CopyChange {
  std::string topic;  // The stored name here.
  Uuid topic_id;      // For a new topic.  Zero: a random one.
  std::string source_topic;
  Uuid source_id;
  std::int32_t replication_factor = -1;
  std::vector<std::int32_t> leader_epochs;  // The lowest allowed epoch of each partition.
  std::optional<ConfigMap> configs;         // Replaces all settings of the topic.
  bool adopts = false;                      // An ordinary topic of this name becomes the copy, in a new leader epoch.
};
BOOST_DESCRIBE_STRUCT(CopyChange, (),
                      (topic, topic_id, source_topic, source_id, replication_factor, leader_epochs, configs, adopts))

struct EpochRaise {
  Uuid topic_id;
  std::int32_t partition = -1;  // -1: all.
  std::int32_t at_least = 0;
};
BOOST_DESCRIBE_STRUCT(EpochRaise, (), (topic_id, partition, at_least))

// A change that the controller makes completely or not at all.
struct LinkChange {
  static constexpr std::size_t kPartitionsMax = 5'000;  // Callers split larger changes, except those of one topic.
  static constexpr std::size_t kTopicsMax = 100;
  static constexpr std::int32_t kReleaseEpochs = 10'000;  // The source may still hold elections after a failover.
  // A source must not use up the epochs and producer ids of this cluster.
  static constexpr std::int32_t kEpochMax = INT32_MAX / 4 * 3;
  static constexpr std::int64_t kProducerIdMax = (std::int64_t{1} << 62) - 1;

  std::string link;
  std::optional<std::int64_t> if_version;
  std::optional<std::int64_t> if_phase_version;

  // These change the LinkRecord.  A key without a value is removed.
  std::optional<LinkPhase> phase;  // Begins a new phase_version, also if the phase is the same.
  std::optional<std::int64_t> generation;
  std::optional<ConfigMap> settings;
  std::optional<std::string> source_cluster_id;
  std::optional<std::string> prefix;
  std::optional<std::string> source_prefix;
  std::map<std::string, std::optional<std::string>> proxies;
  std::map<std::string, std::optional<std::string>> notes;

  // These leave its version as it is.
  std::vector<CopyChange> copies;
  std::vector<Uuid> deleted_copies;
  std::vector<Uuid> released_copies;     // They lose their mark, and gain kReleaseEpochs.  Other topics are ignored.
  std::vector<EpochRaise> epochs;        // The topics need not be copies.
  std::map<std::string, bool> mirrored;  // Adds to mirrored_items(), or removes from them.
  std::int64_t producer_id_floor = 0;
  std::int64_t producer_id_salt = 0;          // For the link's prefix, unless that has one.
  std::map<std::string, std::int64_t> salts;  // The same for other prefixes.
  std::vector<Uuid> returned_copies;          // The topics that a drill has released become copies again.
  std::vector<Uuid> closed_topics;            // At the source of a switch.
  std::vector<Uuid> reopened_topics;
  std::vector<Uuid> truncated_copies;  // They have no records of the drill any more, and may be compacted again.
  // Sets or removes settings of resources whose kind follows a standby, by their names.
  std::map<std::string, std::map<std::string, std::optional<std::string>>> state;
};
BOOST_DESCRIBE_STRUCT(LinkChange, (),
                      (link, if_version, if_phase_version, phase, generation, settings, source_cluster_id, prefix,
                       source_prefix, proxies, notes, copies, deleted_copies, released_copies, epochs,
                       producer_id_floor, producer_id_salt, mirrored, salts, returned_copies, closed_topics,
                       reopened_topics, truncated_copies, state))

struct LinkChangeOutcome {
  bool is_made = false;           // False if a condition has failed.
  std::int64_t metadata_end = 0;  // The metadata log has the resulting state at this offset.
  std::int16_t level = 1;  // The controller ignores the parts of a change that need a higher level of muir.links.
};
BOOST_DESCRIBE_STRUCT(LinkChangeOutcome, (), (is_made, metadata_end, level))

// Returns a change that is made only while the link stays in its present phase.
inline LinkChange change_in_phase(const LinkRecord& link) {
  return {.link = link.name, .if_phase_version = link.phase_version};
}

}  // namespace muir::server
