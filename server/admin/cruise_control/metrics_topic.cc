#include "server/admin/cruise_control/metrics_topic.h"

#include "server/client/admin/configs.h"
#include "server/client/admin/topics.h"
#include "server/client/connection/cluster_layout.h"
#include "server/client/records/record_sender.h"
#include "server/runtime/log.h"

namespace muir::server::cruise_control {
namespace {

using operations::ClusterConnection;
using operations::NewTopic;
using operations::OperationResult;

// Limits the retries of one report.
constexpr std::chrono::seconds kReportRetriesMax{15};

OperationResult<> update_configs(ClusterConnection& cluster, const NewTopic& wanted) {
  const operations::ConfigResource resource{operations::ConfigResource::Type::topic, wanted.name};
  const auto described = describe_configs(cluster, resource, operations::ConfigScope::all);
  if (!described) return described.error();
  operations::ConfigChanges changes;
  for (const auto& config : described->at("configs").as_array()) {
    const std::string name(config.at("name").as_string());
    if (name != "retention.ms" && name != "cleanup.policy") continue;
    const auto* const value = config.at("value").if_string();
    if (value == nullptr || std::string(*value) != wanted.configs.at(name)) changes[name] = wanted.configs.at(name);
  }
  if (changes.empty()) return {};
  if (const auto altered = alter_configs(cluster, resource, changes); !altered) return altered.error();
  return {};
}

OperationResult<> update_partitions(ClusterConnection& cluster, const NewTopic& wanted) {
  const auto layout = read_layout(cluster, std::vector{wanted.name});
  if (!layout) return layout.error();
  const auto topic = layout->topic(wanted.name);
  if (!topic) return topic.error();
  if (std::ssize((*topic)->partitions) >= wanted.partition_count) return {};
  if (const auto added = add_partitions(cluster, wanted.name, wanted.partition_count); !added) return added.error();
  return {};
}

OperationResult<> create_or_update(ClusterConnection& cluster, const CruiseControlConfig& config) {
  const CruiseControlConfig::TopicCreation& creation = *config.creation;
  NewTopic topic{config.topic, creation.partitions, creation.replication_factor, {}};
  topic.configs = {{"cleanup.policy", "delete"}, {"retention.ms", std::to_string(creation.retention_ms)}};
  if (creation.min_insync_replicas > 0)
    topic.configs["min.insync.replicas"] = std::to_string(creation.min_insync_replicas);
  const auto created = create_topic(cluster, topic);
  if (created) return {};
  if (created.error().code != wire::ErrorCode::TOPIC_ALREADY_EXISTS) return created.error();
  const auto configured = update_configs(cluster, topic);
  const auto grown = update_partitions(cluster, topic);
  return configured ? grown : configured;
}

wire::CompressionType codec_named(const std::string& name) {
  using enum wire::CompressionType;
  if (name == "gzip") return gzip;
  if (name == "snappy") return snappy;
  if (name == "lz4") return lz4;
  return name == "zstd" ? zstd : none;
}

}  // namespace

void MetricsTopic::prepare() {
  if (attempts_left_ == 0) return;
  ClusterConnection cluster(client_.bootstrap_servers(), client_.dialer(), {.timeout = config_.creation->timeout});
  const auto prepared = create_or_update(cluster, config_);
  attempts_left_ = prepared ? 0 : attempts_left_ - 1;
  if (prepared || client_.is_stopping()) return;
  log_warn("Failed to create or update the topic for Cruise Control", field("topic", config_.topic),
           field("attempts_left", attempts_left_), field("reason", prepared.error().to_string()));
}

ClientResult<> MetricsTopic::write(const std::vector<RawMetric>& metrics, NodeId broker, std::int64_t wall_ms) const {
  // A broker would create the topic with its own defaults, and prepare() cannot change the replication factor.
  const bool lets_broker_create = attempts_left_ == 0;
  auto topic = TopicClient::connect(client_.bootstrap_servers(), client_.dialer(), config_.topic, lets_broker_create,
                                    std::chrono::steady_clock::now() + kReportRetriesMax);
  if (!topic) return topic.error();
  RecordSender::Options options;
  options.compression.type = codec_named(config_.compression);
  options.is_idempotent = false;  // A repeated value does no harm, and each report would leave a producer id behind.
  auto sender = RecordSender::create(std::move(*topic), options);
  if (!sender) return sender.error();
  for (const RawMetric& metric : metrics) {
    const MetricRecord record = record_of(metric, broker, wall_ms);
    if (auto added = sender->add({wall_ms, as_bytes(record.key), ByteView(record.value), {}}); !added) return added;
  }
  return sender->flush();
}

}  // namespace muir::server::cruise_control
