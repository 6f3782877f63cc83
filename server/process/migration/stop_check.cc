#include "server/process/migration/stop_check.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/client/admin/cluster.h"
#include "server/client/admin/metadata_quorum.h"
#include "server/config/files/config_text.h"
#include "server/config/topics/topic_values.h"

namespace muir::server::migration {
namespace {

constexpr std::size_t kNamesShownMax = 8;

using Partitions = std::vector<std::string>;

// The partitions that a stop of one broker concerns.
struct PartitionRisks {
  Partitions offline;           // It is their only in-sync replica.
  Partitions unwritable;        // They would fall below min.insync.replicas.
  Partitions under_replicated;  // Already, on any broker.
};

std::size_t min_isr_of(const DynamicConfigs& settings, std::size_t otherwise) {
  const auto count = own_topic_value("min.insync.replicas", settings);  // Brokers have the same key.
  return count ? std::stoul(*count) : otherwise;
}

PartitionRisks find_risks(const BrokerConfig& config, const MetadataImage& image) {
  const std::size_t cluster_min_isr =
      min_isr_of(image.configs.of({ConfigResourceType::BROKER, ""}), min_isr_of(config.given(), 1));
  PartitionRisks risks;
  for (const auto& [name, id] : image.topics.ids_by_name()) {
    const std::size_t min_isr = min_isr_of(image.configs.of({ConfigResourceType::TOPIC, name.name}), cluster_min_isr);
    for (const auto& [index, partition] : image.topics.find(id)->partitions) {
      const bool is_in_sync = contains(partition->isr, config.node_id);
      const std::size_t isr = partition->isr.size();
      Partitions* list = nullptr;
      if (isr < partition->replicas.size()) list = &risks.under_replicated;
      if (is_in_sync && isr <= std::min(min_isr, partition->replicas.size())) list = &risks.unwritable;
      if (is_in_sync && isr == 1) list = &risks.offline;
      if (list != nullptr) list->push_back(fmt::format("{}-{}", name.name, index.value));
    }
  }
  return risks;
}

void report(Partitions partitions, const char* subject, const char* found, const char* remedy, Findings& findings) {
  if (partitions.empty()) return;
  const std::size_t count = partitions.size();
  partitions.resize(std::min(count, kNamesShownMax));
  const std::string rest = count > kNamesShownMax ? fmt::format(" and {} more", count - kNamesShownMax) : "";
  findings.add({Level::unsafe_to_stop, subject, fmt::format("{}: {}{}.", found, join(partitions, ", "), rest), remedy});
}

void check_partitions(const BrokerConfig& config, const MetadataImage& image, Findings& findings) {
  PartitionRisks risks = find_risks(config, image);
  report(std::move(risks.offline), "offline partitions", "This node is the only in-sync replica of",
         "Wait for their other replicas, or add some. Otherwise they are offline until the node is back.", findings);
  report(std::move(risks.unwritable), "min.insync.replicas", "Without this node, writes with acks=all fail on",
         "Wait for their other replicas, or add some.", findings);
  report(std::move(risks.under_replicated), "under-replicated partitions", "A replica is not in sync in",
         "Run `muir cluster wait`.", findings);
}

// Returns whether the state of the quorum is known.
bool check_quorum(NodeId node, const storage::VoterSet& voters, const std::optional<CurrentVoters>& current,
                  Findings& findings) {
  if (voters.find(node) == nullptr) return true;
  const std::size_t others = voters.size() - 1;
  if (others < voters.majority()) {
    findings.add({Level::unsafe_to_stop, "metadata quorum",
                  fmt::format("The quorum needs this node for a majority: its size is {}.", voters.size()),
                  "Add controllers, or accept that the cluster has no controller until the node is back."});
    return true;
  }
  if (!current) {
    findings.add({Level::not_checked, "metadata quorum", "Only the cluster knows whether the other voters are current.",
                  "Name a broker with --bootstrap-server."});
    return false;
  }
  const std::size_t left = current->size() - current->count(node.value);
  if (left < voters.majority()) {
    findings.add(
        {Level::unsafe_to_stop, "metadata quorum",
         fmt::format("A majority is {} voters, and only {} of the others follow the leader.", voters.majority(), left),
         "Start the other controllers, and wait until they have caught up."});
  }
  return true;
}

operations::OperationResult<CurrentVoters> read_voters(operations::ClusterConnection& connection,
                                                       Milliseconds delay_max) {
  const auto state = operations::read_quorum(connection);
  if (!state) return state.error();
  const operations::QuorumState& quorum = *state;
  std::int64_t now_ms = 0;  // The leader reports its own clock for itself.
  for (const auto& voter : quorum.current_voters) now_ms = std::max(now_ms, voter.last_caught_up_timestamp);
  CurrentVoters current{quorum.leader_id};
  for (const auto& voter : quorum.current_voters)
    if (voter.last_caught_up_timestamp > 0 && now_ms - voter.last_caught_up_timestamp <= delay_max.count())
      current.insert(voter.replica_id);
  return current;
}

}  // namespace

std::optional<CurrentVoters> ask_cluster(operations::ClusterConnection& connection, const BrokerConfig& config,
                                         const std::optional<StoredCluster>& stored, Findings& findings) {
  const auto fail = [&](std::string why) {
    findings.add({Level::not_checked, "--bootstrap-server", std::move(why),
                  "Name a broker of this cluster, and in --command-config a user who may describe the cluster."});
    return std::nullopt;
  };
  const auto cluster = operations::describe_cluster(connection);
  if (!cluster) return fail(cluster.error().to_string());
  const std::string id(cluster->at("cluster_id").as_string());
  if (stored && stored->id != id)
    return fail(fmt::format("It is a broker of the cluster {}, and this node belongs to {}.", id, stored->id));
  for (const auto& feature : cluster->at("features").as_array())
    check_feature(std::string(feature.at("name").as_string()), feature.at("level").to_number<FeatureLevel>(), findings);
  auto voters = read_voters(connection, config.controller_quorum_fetch_timeout_ms);
  if (!voters) return fail(voters.error().to_string());
  return std::move(*voters);
}

std::optional<bool> check_stop(const BrokerConfig& config, const StoredCluster& cluster,
                               const std::optional<CurrentVoters>& voters, Findings& findings) {
  if (config.is_broker) check_partitions(config, *cluster.image, findings);
  const bool is_known = check_quorum(config.node_id, cluster.voters, voters, findings);
  if (findings.has(Level::unsafe_to_stop)) return false;
  return is_known ? std::optional(true) : std::nullopt;
}

}  // namespace muir::server::migration
