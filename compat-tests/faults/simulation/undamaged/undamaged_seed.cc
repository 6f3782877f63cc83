#include "compat-tests/faults/simulation/undamaged/undamaged_seed.h"

#include <deque>

#include <fmt/ranges.h>

#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/network.h"
#include "compat-tests/faults/simulation/undamaged/acks_one.h"
#include "compat-tests/faults/simulation/undamaged/broker_settings.h"
#include "compat-tests/faults/simulation/undamaged/false_alarms.h"
#include "compat-tests/faults/simulation/undamaged/harmless_faults.h"
#include "compat-tests/faults/simulation/undamaged/table_workload.h"
#include "compat-tests/faults/simulation/workloads/repeated_steps.h"

namespace muir::simulation {
namespace {

// Changes the retention and the policy of single brokers and of the cluster.  The tables check the effect.
class BrokerSettingsWorkload final : public Workload {
 public:
  BrokerSettingsWorkload(const WorkloadContext& context, Random random)
      : context_(context), client_(context.bootstrap, random) {}

  // The first two rates apply while a move throttles its topic.
  void prepare() override {
    Settings rates{{"leader.replication.throttled.rate", "2000"}, {"follower.replication.throttled.rate", "2000"}};
    if (client_.random().percent(50)) rates["replica.alter.log.dirs.io.max.bytes.per.second"] = "100000";
    for (std::size_t index = 0; index < context_.brokers.size(); ++index)
      client_.insist("set the rate of moves", [&] { return alter_broker(index, rates); });
  }

  void run() override {
    if (client_.random().percent(70)) RepeatedSteps(context_).add(client_, 12s, [this] { return change(); });
  }

  std::string verify() override { return fmt::format("changes={}", changes_); }

 private:
  bool alter_broker(std::size_t index, const Settings& changes) {
    const server::NodeAddress& address = context_.brokers[index];
    return alter_settings(client_.connection_to(address.host, address.port),
                          {server::ConfigResourceType::BROKER, std::to_string(index + 1)}, changes);
  }

  bool change() {
    Random& random = client_.random();
    std::pair<std::string, std::string> setting("log.retention.ms", std::to_string(draw_retention_ms(random)));
    if (random.percent(30)) setting = {"log.cleanup.policy", draw_cleanup_policy(random)};
    if (random.percent(10)) setting = {"log.retention.bytes", random.one_of({"-1", "2000"})};
    if (random.percent(25)) setting.second.clear();
    ++changes_;
    if (random.percent(40)) return alter_broker(random.below(context_.brokers.size()), {setting});
    return alter_settings(client_.any_broker(), {server::ConfigResourceType::BROKER, ""}, {setting});
  }

  const WorkloadContext& context_;
  ClusterClient client_;
  int changes_ = 0;
};

class UndamagedSeed {
 public:
  UndamagedSeed(CheckedCluster& cluster, const Random& random) : random_(random), cluster_(cluster) {
    choose_settings(random_.branch("settings"));
    for (const char* const topic : {"table-a", "table-b", "history-a", "history-b"})
      workloads_.emplace_back(topic, &tables_.emplace_back(cluster_, context_, topic, random_.branch(topic)));
    if (random_.branch("keyed").percent(25)) {
      transactions_ = keyed_transactions(context_, random_.branch("transactions"));
      workloads_.emplace_back("keyed", transactions_.get());
    }
  }

  void run(const Schedule& faults) {
    journal().on_output = [this](std::string_view line) { alarms_.check_line(line); };
    cluster_.on_replica = [this](const ReplicaState& state) { alarms_.check_replica(state); };
    cluster_.start_checked();
    this_process().start_thread([this] {
      for (;; cluster_.leader_changes.wait(now() + 200ms)) follow_cluster();
    });
    const std::vector<Process*> applications = start_applications();
    alarms_.is_serving = true;
    faults.run(cluster_);
    context_.is_stopping = true;
    remove_throttles(cluster_, random_.branch("throttles"));
    cluster_.wait_until_whole();
    note_in_timeline("the cluster is whole");
    is_healed_ = true;
    for (Process* const application : applications) application->wait_for_exit();
    alarms_.is_serving = false;
    cluster_.finish();
    alarms_.check_files();
    alarms_.finish();
  }

 private:
  void choose_settings(Random random) {
    Layout& layout = cluster_.layout;
    layout.has_proxy = false;
    layout.has_replication_listener = true;
    if (random.percent(50)) layout.data_disks = {"data-1", "data-2"};
    Settings& common = layout.common;
    common["muir.undelete.retention.ms"] = std::to_string(kDayMs);
    common["auto.leader.rebalance.enable"] = "false";
    common["initial.broker.registration.timeout.ms"] = "600000";
    common["log.initial.task.delay.ms"] = "0";
    common["log.retention.check.interval.ms"] = random.one_of({"500", "2000"});
    common["log.cleaner.backoff.ms"] = random.one_of({"500", "2000"});
    if (random.percent(50)) common.erase("replica.lag.time.max.ms");
    if (random.percent(40)) common["replica.fetch.max.bytes"] = "1000";
    if (random.percent(25)) common["muir.log.scrub.interval.ms"] = "10000";
    // The file of a node that is only a controller says nothing about logs.
    const Settings file = draw_cleanup_of_file(random);
    for (int broker = 1; broker <= layout.brokers; ++broker) layout.own[broker] = file;
    note_in_timeline(fmt::format("the files of the brokers have {}", file));
  }

  // Returns when all are prepared.
  std::vector<Process*> start_applications() {
    Machine& machine = network().add_machine("clients");
    std::vector<Process*> applications;
    applications.reserve(workloads_.size());
    for (const auto& [name, workload] : workloads_) {
      applications.push_back(&Process::start(machine, name, [this, &own = *workload] {
        own.prepare();
        ++prepared_;
        wait_until([this] { return alarms_.is_serving; });
        own.run();
        wait_until([this] { return is_healed_; });
        note_in_timeline(fmt::format("verified {}: {}", this_process().name(), own.verify()));
        return 0;
      }));
    }
    wait_until([this] { return prepared_ == workloads_.size(); });
    sleep_for(3s);  // The cleaners make the first gaps.
    return applications;
  }

  void follow_cluster() {
    acks_one_.follow_image();
    alarms_.replicas.follow_image();
    if (now() >= next_look_at_files_) {
      alarms_.check_files();
      next_look_at_files_ = now() + 200ms;
    }
    for (TableWorkload& table : tables_) {
      table.cleanup.follow();
      alarms_.may_policies_differ |= table.cleanup.do_policies_differ;
      if (table.cleanup.may_have_expired || table.history.deleted_end > 0) alarms_.trimmed_topics.insert(table.topic);
      // Removed records return with their gaps, whatever the policy of their new topic is.
      for (const server::TopicImage* const topic : server::topics_with_prefix(*cluster_.image, table.topic))
        cluster_.committed[{topic->id, PartitionId{0}}].was_compacted |= table.cleanup.may_be_compacted;
    }
  }

  const Random random_;
  CheckedCluster& cluster_;
  WorkloadContext context_{cluster_.broker_addresses(), {}, cluster_.broker_addresses()};
  FalseAlarms alarms_{cluster_};
  AcksOneWorkload acks_one_{cluster_, context_, random_.branch("acks=1")};
  BrokerSettingsWorkload settings_{context_, random_.branch("broker settings")};
  std::deque<TableWorkload> tables_;
  WorkloadPtr transactions_;
  std::vector<std::pair<std::string, Workload*>> workloads_{{"acks=1", &acks_one_}, {"settings", &settings_}};
  std::size_t prepared_ = 0;
  Time next_look_at_files_{};
  bool is_healed_ = false;
};

}  // namespace

// Threads and hooks use the seed until the simulation ends.
void run_undamaged_seed(CheckedCluster& cluster, const Schedule& faults, const Random& random) {
  const auto seed = std::make_shared<UndamagedSeed>(cluster, random);
  this_process().start_thread([seed] { this_process().wait_for_exit(); });
  seed->run(faults);
}

}  // namespace muir::simulation
