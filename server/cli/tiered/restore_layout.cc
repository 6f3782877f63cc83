#include "server/cli/tiered/restore_layout.h"

#include <algorithm>

#include "server/config/config_text.h"
#include "server/metadata/config_resource.h"
#include "server/metadata/record_codec.h"
#include "storage/tiering/remote_records.h"
#include "wire/base/java_integer.h"
#include "wire/record/crc32c.h"
#include "wire/schema/config_record.h"
#include "wire/schema/partition_record.h"
#include "wire/schema/producer_ids_record.h"
#include "wire/schema/topic_record.h"

namespace muir::server {
namespace {

constexpr const char* kRestoredLocalRetentionMs = "86400000";

std::int32_t metadata_topic_number(const BrokerConfig& config, const std::string& key, std::int32_t fallback) {
  const std::string prefix = config.value("remote.log.metadata.manager.impl.prefix").value_or("");
  const auto found = config.given().find(prefix + "remote.log.metadata.topic." + key);
  if (found == config.given().end()) return fallback;
  return std::max(parse_java_integer<std::int32_t>(trim(found->second)).value_or(fallback), 1);
}

// Version 0 of each record is valid at every metadata.version.  Brokers report their directories later.
struct RestoredRecords {
  std::vector<std::int32_t> replicas;
  std::int32_t first_replica = replicas.front();
  std::vector<OwnedBytes> frames;

  void add_topic(std::string_view name, const Uuid& id, const ConfigMap& configs) {
    frames.push_back(*encode_record(wire::TopicRecord{.name = name, .topic_id = id}, 0));
    for (const auto& [key, value] : configs) {
      wire::ConfigRecord record;
      record.resource_type = static_cast<std::int8_t>(ConfigResourceType::TOPIC);
      record.resource_name = name;
      record.name = key;
      record.value = value;
      frames.push_back(*encode_record(record, 0));
    }
  }

  // A broker's first registration counts as a return from a crash.  It is then elected as the last known leader.
  void add_partition(const Uuid& topic_id, std::int32_t index, Epoch epoch) {
    wire::PartitionRecord record;
    record.topic_id = topic_id;
    record.partition_id = index;
    record.replicas = replicas;
    record.isr = {first_replica};
    record.leader = first_replica;
    record.leader_epoch = epoch.value;
    record.partition_epoch = 0;
    frames.push_back(*encode_record(record, 0));
    std::ranges::rotate(replicas, replicas.begin() + 1);  // Spreads the preferred leaders.
  }
};

}  // namespace

RestoreLayout RestoreLayout::of(const BrokerConfig& config, const std::string& cluster_id,
                                std::vector<std::int32_t> replicas) {
  // With another number of partitions, a node gets another id.  So it never reads records from the wrong partitions.
  const std::int32_t count = metadata_topic_number(config, "num.partitions", 50);
  constexpr std::uint64_t kMark = 0x726573746f726564;  // "restored"
  const std::uint64_t low = std::uint64_t{wire::crc32c(as_bytes(cluster_id))} << 32 | static_cast<std::uint32_t>(count);
  return {std::move(replicas), Uuid::from_halves(kMark, low), count};
}

std::vector<OwnedBytes> restored_metadata_records(const RestorePlan& plan, const RestoreLayout& layout,
                                                  const BrokerConfig& config) {
  RestoredRecords records{layout.replicas};
  ConfigMap configs = {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}};
  configs["unclean.leader.election.enable"] = "false";  // The other replicas are empty, and may start first.
  ConfigMap of_metadata = configs;
  of_metadata["remote.storage.enable"] = "false";
  of_metadata["min.insync.replicas"] =
      std::to_string(metadata_topic_number(config, "min.isr", layout.replicas.size() > 2 ? 2 : 1));
  records.add_topic(storage::kRemoteLogMetadataTopic, layout.metadata_topic_id, of_metadata);
  for (std::int32_t i = 0; i < layout.metadata_partition_count; ++i)
    records.add_partition(layout.metadata_topic_id, i, Epoch{0});

  configs["remote.storage.enable"] = "true";
  if (config.value("log.local.retention.ms") == "-2") configs["local.retention.ms"] = kRestoredLocalRetentionMs;
  for (const auto& [name, topic] : plan.topics) {
    records.add_topic(name, topic.id, configs);
    for (std::int32_t index = 0; const RestoredPartition& partition : topic.partitions) {
      records.add_partition(topic.id, index++, partition.next_epoch);
    }
  }
  records.frames.push_back(
      *encode_record(wire::ProducerIdsRecord{.broker_id = -1, .next_producer_id = plan.next_producer_id}, 0));
  return std::move(records.frames);
}

}  // namespace muir::server
