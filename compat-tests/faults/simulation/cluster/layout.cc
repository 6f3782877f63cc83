#include "compat-tests/faults/simulation/cluster/layout.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace muir::simulation {
namespace {

struct SettingChoice {
  const char* key;
  std::vector<const char*> values;  // Null is the default.
};

const SettingChoice kSettingChoices[] = {
    {"auto.create.topics.enable", {"false"}},
    {"default.replication.factor", {"3"}},
    {"min.insync.replicas", {"2"}},
    {"offsets.topic.num.partitions", {"1", "2", "3"}},
    {"transaction.state.log.num.partitions", {"1", "2"}},
    {"share.coordinator.state.topic.num.partitions", {"1", "2"}},
    {"muir.shards", {"1", "2", "2", "3", "4"}},
    {"muir.shards.share.threads", {nullptr, nullptr, "false"}},
    {"muir.fast.failure.detection", {nullptr, nullptr, "false"}},
    {"leader.imbalance.check.interval.seconds", {nullptr, "3", "10"}},
    {"replica.lag.time.max.ms", {nullptr, "3000", "3000", "10000"}},
    {"replica.fetch.max.bytes", {nullptr, nullptr, "300"}},
    {"replica.fetch.response.max.bytes", {nullptr, nullptr, "1000"}},
    {"replica.fetch.backoff.ms", {nullptr, "100"}},
    {"replica.high.watermark.checkpoint.interval.ms", {nullptr, "500"}},
    {"max.incremental.fetch.session.cache.slots", {nullptr, nullptr, "0", "3"}},
    {"connections.max.idle.ms", {nullptr, nullptr, "20000"}},
    {"log.roll.ms", {nullptr, "5000"}},
    {"log.index.interval.bytes", {nullptr, "100"}},
    {"log.preallocate", {nullptr, nullptr, "true"}},
    {"log.flush.interval.ms", {nullptr, nullptr, "2000"}},
    {"log.flush.offset.checkpoint.interval.ms", {nullptr, "1000"}},
    {"log.flush.start.offset.checkpoint.interval.ms", {nullptr, "1000"}},
    {"log.initial.task.delay.ms", {nullptr, "0", "0"}},
    {"log.segment.delete.delay.ms", {nullptr, "0", "2000"}},
    {"log.cleaner.backoff.ms", {nullptr, "2000"}},
    {"log.cleaner.dedupe.buffer.size", {"2000000"}},
    {"metadata.log.max.record.bytes.between.snapshots", {nullptr, "1000", "3000"}},
    {"metadata.max.retention.bytes", {nullptr, "1", "5000"}},
    {"metadata.log.max.snapshot.interval.ms", {"60000"}},
    {"metadata.max.retention.ms", {"60000"}},
    {"metadata.max.idle.interval.ms", {nullptr, nullptr, "0"}},
    {"internal.metadata.log.segment.bytes", {nullptr, "20000"}},
    {"metadata.log.segment.ms", {nullptr, "3000", "3000"}},
    {"controller.quorum.fetch.max.bytes", {nullptr, nullptr, "200"}},
    {"controller.quorum.fetch.snapshot.max.bytes", {nullptr, "300"}},
};

Settings draw_settings(const Layout& layout, const Random& random) {
  Settings settings;
  for (const SettingChoice& choice : kSettingChoices)
    if (const char* const value = random.branch(choice.key).pick(choice.values)) settings[choice.key] = value;
  settings["broker.session.timeout.ms"] = std::to_string(layout.session.count());
  settings["broker.heartbeat.interval.ms"] = std::to_string(layout.session.count() * 2 / 9);
  if (random.branch("admin").percent(30))
    settings["muir.admin.listener"] = fmt::format("http://127.0.0.1:{}", kAdminPort);
  if (layout.syncs_every_record) settings["log.flush.interval.messages"] = "1";
  if (layout.has_dynamic_quorum && random.branch("join").percent(50))
    settings["controller.quorum.auto.join.enable"] = "true";
  return settings;
}

// In `pattern`, {0} is the id of a controller, {1} its address, and {2} the id of its first metadata directory.
std::string list_controllers(const Layout& layout, const char* pattern) {
  std::vector<std::string> entries;
  for (int node = 1; node <= layout.nodes; ++node) {
    if (!layout.is_controller(node)) continue;
    entries.push_back(fmt::format(fmt::runtime(pattern), node,
                                  fmt::format("{}:{}", layout.host_of(node), kControllerPort),
                                  Uuid::from_halves(1, static_cast<std::uint64_t>(node)).to_string()));
  }
  return fmt::format("{}", fmt::join(entries, ","));
}

}  // namespace

Layout Layout::draw(Random random) {
  Layout layout;
  layout.brokers = random.one_of({3, 3, 4});
  layout.controllers = random.one_of({1, 3, 3, 3, 3, 3, 3, 5});
  const bool has_separate_roles = layout.controllers < 5 && random.percent(40);
  layout.nodes =
      has_separate_roles ? layout.brokers + layout.controllers : std::max(layout.brokers, layout.controllers);
  layout.has_dynamic_quorum = random.percent(60);
  layout.has_proxy = random.percent(10);
  layout.syncs_every_record = random.percent(15);
  layout.data_disks = {"data-1"};
  if (random.percent(40)) layout.data_disks.emplace_back("data-2");
  layout.metadata_disk = random.one_of({"data-1", "metadata"});
  layout.session = random.one_of({4500ms, 4500ms, 9000ms});
  layout.common = draw_settings(layout, random);
  return layout;
}

Settings Layout::settings_of(int node) const {
  Settings settings = common;
  if (own.contains(node)) settings.insert(own.at(node).begin(), own.at(node).end());
  std::vector<std::string> roles;
  std::vector<std::string> listeners;
  if (is_broker(node)) {
    roles.emplace_back("broker");
    listeners.push_back(fmt::format("PLAINTEXT://{0}:{1},SASL://{0}:{2}", host_of(node), kClientPort, kSaslPort));
    if (has_replication_listener) listeners.push_back(fmt::format("INNER://{}:{}", host_of(node), kReplicationPort));
  } else {
    std::erase_if(settings, [](const auto& setting) { return setting.first.starts_with("muir.tenants."); });
  }
  if (is_controller(node)) {
    roles.emplace_back("controller");
    listeners.push_back(fmt::format("CONTROLLER://{}:{}", host_of(node), kControllerPort));
  } else {
    settings.erase("controller.quorum.auto.join.enable");
  }
  if (has_free_faults) settings["broker.rack"] = fmt::format("rack-{}", node);
  settings["node.id"] = std::to_string(node);
  settings["process.roles"] = fmt::format("{}", fmt::join(roles, ","));
  settings["listeners"] = fmt::format("{}", fmt::join(listeners, ","));
  settings["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT";
  settings["controller.listener.names"] = "CONTROLLER";
  settings["inter.broker.listener.name"] = has_replication_listener ? "INNER" : "PLAINTEXT";
  if (has_replication_listener) settings["listener.security.protocol.map"] += ",INNER:PLAINTEXT";
  settings.try_emplace("sasl.enabled.mechanisms", "SCRAM-SHA-256");
  settings.try_emplace("listener.name.sasl.scram-sha-256.sasl.jaas.config",
                       "org.apache.kafka.common.security.scram.ScramLoginModule required;");
  settings["log.dirs"] = fmt::format("/{}", fmt::join(data_disks, ",/"));
  settings["metadata.log.dir"] = "/" + metadata_disk;
  if (has_dynamic_quorum) {
    settings["controller.quorum.bootstrap.servers"] = list_controllers(*this, "{1}");
  } else {
    settings["controller.quorum.voters"] = list_controllers(*this, "{0}@{1}");
  }
  return settings;
}

std::string Layout::bootstrap_servers() const {
  std::string list;
  for (int id = 1; id <= brokers; ++id) list += fmt::format("{}{}:{}", id == 1 ? "" : ",", host_of(id), kClientPort);
  return list;
}

std::string Layout::initial_controllers() const { return list_controllers(*this, "{0}@{1}:{2}"); }

std::string Layout::describe() const {
  return fmt::format("brokers 1-{}, {} controllers {}-{}, {} shards, session {} ms, logs on {}, metadata on {}{}{}{}",
                     brokers, has_dynamic_quorum ? "dynamic" : "static", nodes - controllers + 1, nodes,
                     common.at("muir.shards"), session.count(), fmt::join(data_disks, " and "), metadata_disk,
                     syncs_every_record ? ", every record synced" : "", has_proxy ? ", a proxy" : "",
                     store ? ", tiered" : "");
}

}  // namespace muir::simulation
