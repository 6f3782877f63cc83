// Faults that only tiered seeds have.
#include <set>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/clients/partition_requests.h"
#include "compat-tests/faults/simulation/clients/records.h"
#include "compat-tests/faults/simulation/cluster/tiered_store.h"
#include "compat-tests/faults/simulation/faults/fault.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/network.h"
#include "server/cli/commands/run_format.h"
#include "server/cli/tiered/node_restore.h"
#include "server/process/node/run_broker.h"
#include "server/process/start/configuration_file.h"

namespace muir::simulation {
namespace {

// No node is harmed, so all time bounds stay in force.
template <int DiskFaults::*... kCounts>
void disturb_store(Fault& fault) {
  fault.begin("for all brokers");
  (fault.raise(fault.cluster.layout.store->faults.*kCounts), ...);
  fault.last();
}

void stop_and_hold(Fault& fault, Node& node) {
  fault.begin(node.process().name() + " stops");
  ++node.holds;
  if (node.is_running()) node.stop(kNever);
}

// The two replicas lead in turn, and each uploads records that the other lacks.
void diverge(Fault& fault) {
  const server::MetadataImagePtr image = fault.cluster.image;
  const auto& partition = *image->topics.find(server::StoredTopicView(kUncleanTopic))->partition(PartitionId{0});
  if (partition.isr.size() != 2 || !partition.has_leader()) return;
  Node& leader = fault.cluster.node(partition.leader);
  Node& follower = fault.cluster.node(partition.isr[partition.isr[0] == partition.leader ? 1 : 0]);
  if (leader.may_lack_records || follower.may_lack_records || !fault.try_crash(leader) || !fault.try_crash(follower))
    return;
  stop_and_hold(fault, follower);
  sleep_for(fault.random.between(1s, 10s));
  stop_and_hold(fault, leader);
  --follower.holds;
  sleep_for(fault.random.between(3s, 15s));
  --leader.holds;
}

std::set<std::string> manifests_of(const Cluster& cluster, const std::string& topic) {
  std::set<std::string> paths;
  for (const auto& [path, file] : cluster.layout.store->files())
    if (path.starts_with(topic + "-") && path.ends_with(".rsm-manifest")) paths.insert(path);
  return paths;
}

// An object in the other folder counts as left behind, and its records as lost.
void start_with_another_store(Fault& fault) {
  constexpr std::size_t kUploadsMin = 4;
  Node& node = fault.pick_broker();
  if (manifests_of(fault.cluster, kUncleanTopic).size() < kUploadsMin || !node.wrong_settings.empty() ||
      !fault.try_crash(node))
    return;
  fault.begin(node.machine().name);
  if (!fault.cluster.layout.store->find("other")) fault.cluster.layout.store->create("other", true);
  node.wrong_settings = {{"muir.tiered.url", fmt::format("file:///{}/other", kStoreDisk)}};
  node.process().kill();
  fault.last();
  node.wrong_settings.erase("muir.tiered.url");
  node.process().kill();
}

// A cluster of one node on the same store, which even has the same cluster id.
class SecondCluster {
 public:
  explicit SecondCluster(Fault& fault)
      : fault_(fault),
        machine_(network().add_machine(fmt::format("second{}", network().machines().size()))),
        client_({{machine_.name, kClientPort}}, fault.random.branch("client")) {
    fault.begin(machine_.name);
    machine_.disks = {{"data", std::make_shared<Disk>()}, {kStoreDisk, fault.cluster.layout.store}};
    Settings settings = draw_tiered_node_settings(fault.random.branch("settings"));
    settings.insert({{"process.roles", "broker,controller"},
                     {"node.id", "1"},
                     {"log.dirs", "/data/logs"},
                     {"muir.shards", "2"},
                     {"listeners", fmt::format("PLAINTEXT://{0}:{1},CONTROLLER://{0}:{2}", machine_.name, kClientPort,
                                               kControllerPort)},
                     {"controller.quorum.voters", fmt::format("1@{}:{}", machine_.name, kControllerPort)},
                     {"controller.listener.names", "CONTROLLER"},
                     {"offsets.topic.replication.factor", "1"},
                     {"auto.create.topics.enable", "false"}});
    source_.file = write_settings(machine_, settings);
    server::FormatArguments arguments{.cluster_id = kClusterId};
    arguments.source = source_;
    run([arguments] { return server::run_format(arguments); });
    if (process_->wait_for_exit() != 0) violation("no progress", "failed to format " + machine_.name);
  }
  SecondCluster(const SecondCluster&) = delete;
  ~SecondCluster() { process_->kill(); }

  // The workloads of the first cluster notice if one of their objects is deleted.
  void restore_and_delete_topics() {
    run([source = source_] {
      const auto loaded = server::load_configuration(source);
      const auto store = server::open_tiered_store(loaded->config);
      const auto restored = server::restore_node(loaded->config, *store, {.accepts_loss = true, .executes = true});
      if (!restored) fmt::print(stderr, "{}\n", restored.error().message);
      return restored ? 0 : 1;
    });
    if (process_->wait_for_exit(now() + 5s) != 0) return;
    start();
    const server::MetadataImagePtr image = fault_.cluster.image;
    for (const auto& [id, topic] : image->topics.by_id()) {
      const std::string& name = topic->name.name;
      if (!name.starts_with("__") && !repeat([&] { return client_.try_delete_topic(name); })) return;
    }
    sleep_for(3s);
    note_in_timeline(machine_.name + " has deleted its restored topics");
  }

  void lose_metadata() {
    const PartitionName partition{machine_.name, 0};
    fault_.at_end([store = fault_.cluster.layout.store, folder = partition.topic + "-"] {
      std::erase_if(store->find("")->entries, [&](const auto& entry) { return entry.first.starts_with(folder); });
    });
    start();
    const Settings settings{{"remote.storage.enable", "true"}, {"segment.ms", "500"}, {"local.retention.ms", "1"}};
    if (!repeat([&] { return client_.try_create_topic(partition.topic, 1, settings); }) || !upload_more(partition))
      return;
    process_->kill();
    std::erase_if(machine_.disks["data"]->find("logs")->entries,
                  [](const auto& entry) { return entry.first.starts_with("__remote_log"); });
    const auto before = manifests_of(fault_.cluster, partition.topic);
    start();
    if (!upload_more(partition)) return;
    const auto first = list_offset(client_, partition, ListedOffset::kEarliest);
    if ((first && first->offset > 0) || !std::ranges::includes(manifests_of(fault_.cluster, partition.topic), before))
      violation("lost record", machine_.name + " has taken lost metadata for an expiry");
    note_in_timeline(machine_.name + " has kept its records without their metadata");
  }

 private:
  void run(std::function<int()> program) { process_ = &Process::start(machine_, machine_.name, std::move(program)); }
  void start() {
    server::BrokerArguments arguments;
    arguments.source = source_;
    run([arguments] { return server::run_broker(arguments); });
  }

  // Gives up if other faults disturb the store.
  bool repeat(const std::function<bool()>& attempt) {
    for (const Time end = now() + 10s; now() < end && !fault_.cluster.is_healing; client_.back_off())
      if (attempt()) return true;
    return false;
  }

  bool upload_more(const PartitionName& partition) {
    std::optional<std::int64_t> written;
    return repeat([&] {
      if (Connection* const leader = written ? nullptr : client_.leader(partition.topic, 0))
        written = produce_once(*leader, partition.topic, 0, "value");
      const auto local = list_offset(client_, partition, ListedOffset::kEarliestLocal);
      return written && local && *written < local->offset;
    });
  }

  Fault& fault_;
  Machine& machine_;
  ClusterClient client_;
  server::ConfigurationSource source_;
  Process* process_ = nullptr;
};

}  // namespace

std::vector<FaultKind> tiering_faults() {
  return {{"slow store", disturb_store<&DiskFaults::slow>},
          {"store hangs", disturb_store<&DiskFaults::hanging_writes, &DiskFaults::hanging_reads>},
          {"store fails", disturb_store<&DiskFaults::failing>},
          {"full store", disturb_store<&DiskFaults::full>},
          {"store confirms late", disturb_store<&DiskFaults::hanging_syncs>},
          {"store writes after a time-out", disturb_store<&DiskFaults::late_renames>},
          {"diverging replicas", diverge},
          {"diverging replicas", diverge},
          {"broker with another store", start_with_another_store},
          {"second cluster restores the store", [](Fault& fault) { SecondCluster(fault).restore_and_delete_topics(); }},
          {"second cluster loses its metadata", [](Fault& fault) { SecondCluster(fault).lose_metadata(); }}};
}

}  // namespace muir::simulation
