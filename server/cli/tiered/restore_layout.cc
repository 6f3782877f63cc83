#include "server/cli/tiered/restore_layout.h"

#include <algorithm>

#include "server/config/files/config_text.h"
#include "server/metadata/image/config_resource.h"
#include "server/metadata/image/record_codec.h"
#include "server/metadata/state/deletions.h"
#include "server/metadata/state/schema_losses.h"
#include "server/metadata/state/state_catalog.h"
#include "server/metadata/state/system_topics.h"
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
constexpr std::uint64_t kRestoredIdMark = 0x726573746f726564;  // "restored"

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

  void add_topic(std::string_view name, const Uuid& id, ConfigMap configs) {
    frames.push_back(*encode_record(wire::TopicRecord{.name = name, .topic_id = id}, 0));
    configs["unclean.leader.election.enable"] = "false";  // The other replicas are empty, and may start first.
    add_configs({ConfigResourceType::TOPIC, std::string(name)}, configs);
  }

  void add_system_topic(std::string_view name, const Uuid& id, std::int32_t partitions, ConfigMap configs) {
    for (const SystemSetting& setting : find_system_topic(name)->settings) configs.emplace(setting.key, setting.value);
    add_topic(name, id, std::move(configs));
    for (std::int32_t i = 0; i < partitions; ++i) add_partition(id, i, Epoch{0});
  }

  void add_configs(const ConfigResource& resource, const ConfigMap& configs) {
    for (const auto& [key, value] : configs) {
      wire::ConfigRecord record;
      record.resource_type = static_cast<std::int8_t>(resource.type);
      record.resource_name = resource.name;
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

// The defaults of the new nodes must not shorten the life of restored records.
ConfigMap restored_configs(const std::string& name, const RestoredTopic& topic, const ClusterBackup& backup,
                           const BrokerConfig& node) {
  const bool is_known = backup.topics.contains(topic.id);
  ConfigMap configs = is_known ? backup.image.configs.of({ConfigResourceType::TOPIC, name}) : ConfigMap();
  std::erase_if(configs, [](const auto& one) { return one.first.ends_with(".throttled.replicas"); });
  if (!topic.has_segments) return configs;
  configs["remote.storage.enable"] = "true";
  if (!configs.contains("cleanup.policy") || !configs["cleanup.policy"].empty()) configs["cleanup.policy"] = "delete";
  for (const char* const key : {"retention.ms", "retention.bytes"})
    configs.emplace(key, is_known ? backup.summary.text(key) : "-1");
  if (!is_known && node.value("log.local.retention.ms") == "-2")
    configs["local.retention.ms"] = kRestoredLocalRetentionMs;
  return configs;
}

void add_other_records(const MetadataImage& old, const FeaturesImage& features, RestoredRecords& records) {
  MetadataImage access;
  access.features = features;
  access.acls = old.acls;
  access.scram = old.scram;
  access.client_quotas = old.client_quotas;
  for (OwnedBytes& frame : access.to_records())
    if (read_record_head(frame)->type != MetadataRecordType::FEATURE_LEVEL_RECORD)
      records.frames.push_back(std::move(frame));
  for (const auto& [resource, configs] : old.configs.all()) {
    const auto kind = kind_of(resource);
    const bool is_of_topic = kind == StateKind::topics || kind == StateKind::origins;  // See add_origin().
    if (kind && row_of(*kind).is_uploaded() && !is_of_topic) records.add_configs(resource, *configs);
  }
  records.add_configs(schema_losses_resource(""), {{"restore", new_schema_loss(Uuid::random())}});
}

// The state of an earlier release lacks it, but the objects show the first name.
void add_origin(const std::string& name, const RestoredTopic& topic, const MetadataImage& old,
                RestoredRecords& records) {
  ConfigMap origin = old.configs.of(origin_resource(topic.id));
  if (topic.has_segments && topic.name_in_store != name) origin["name"] = topic.name_in_store;
  records.add_configs(origin_resource(topic.id), origin);
}

}  // namespace

Uuid RestoreLayout::id_of(std::string_view system_topic) const {
  return Uuid::from_halves(kRestoredIdMark + wire::crc32c(as_bytes(system_topic)),
                           load_big_endian<std::uint64_t>(&metadata_topic_id.bytes[8]));
}

bool RestoreLayout::is_restored(const Uuid& metadata_topic_id) {
  return load_big_endian<std::uint64_t>(metadata_topic_id.bytes.data()) == kRestoredIdMark;
}

RestoreLayout RestoreLayout::of(const BrokerConfig& config, const std::string& cluster_id,
                                std::vector<std::int32_t> replicas) {
  // With another number of partitions, a node gets another id.  So it never reads records from the wrong partitions.
  const std::int32_t count = metadata_topic_number(config, "num.partitions", 50);
  const std::uint64_t low = std::uint64_t{wire::crc32c(as_bytes(cluster_id))} << 32 | static_cast<std::uint32_t>(count);
  return {std::move(replicas), Uuid::from_halves(kRestoredIdMark, low), count};
}

std::vector<OwnedBytes> restored_metadata_records(const RestorePlan& plan, const RestoreLayout& layout,
                                                  const BrokerConfig& config, const FeaturesImage& features) {
  RestoredRecords records{layout.replicas};
  const ClusterBackup& backup = plan.backup;
  // Only the first active controller writes its records, so the cluster has one random name.
  const StoreClaim claim{backup.lineage, Uuid::random().to_string()};
  records.add_configs({ConfigResourceType::TOPIC, std::string(kRestoredMark)},
                      {{std::string(kRestoredMark), claim.restored_mark()}});
  const std::int32_t min_isr = metadata_topic_number(config, "min.isr", layout.replicas.size() > 2 ? 2 : 1);
  records.add_system_topic(storage::kRemoteLogMetadataTopic, layout.metadata_topic_id, layout.metadata_partition_count,
                           {{"min.insync.replicas", std::to_string(min_isr)}});
  for (const auto& [name, partitions] : {std::pair{"__consumer_offsets", plan.offsets_partitions},
                                         {"__muir_tenants", backup.tenants.empty() ? 0 : 1},
                                         {"__muir_usage", plan.usage.chain ? 1 : 0}})
    if (partitions > 0)
      records.add_system_topic(name, layout.id_of(name), partitions,
                               backup.image.configs.of({ConfigResourceType::TOPIC, name}));
  add_other_records(backup.image, features, records);
  for (const auto& [name, topic] : plan.topics) {
    add_origin(name, topic, backup.image, records);
    records.add_topic(name, topic.id, restored_configs(name, topic, backup, config));
    for (std::int32_t index = 0; const RestoredPartition& partition : topic.partitions) {
      records.add_partition(topic.id, index++, partition.next_epoch);
    }
  }
  records.frames.push_back(
      *encode_record(wire::ProducerIdsRecord{.broker_id = -1, .next_producer_id = plan.next_producer_id}, 0));
  return std::move(records.frames);
}

}  // namespace muir::server
