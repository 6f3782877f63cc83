#include "compat-tests/faults/simulation/runner/simulation.h"

#include <algorithm>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/checks/availability.h"
#include "compat-tests/faults/simulation/checks/readiness.h"
#include "compat-tests/faults/simulation/checks/resource_levels.h"
#include "compat-tests/faults/simulation/checks/stored_logs.h"
#include "compat-tests/faults/simulation/checks/stored_objects.h"
#include "compat-tests/faults/simulation/cluster/tiered_store.h"
#include "compat-tests/faults/simulation/faults/schedule.h"
#include "compat-tests/faults/simulation/system/heap.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/socket.h"
#include "compat-tests/faults/simulation/workloads/workload.h"
#include "wire/base/thread_count.h"

namespace muir::simulation {
namespace {

constexpr Duration kSimulationMax = 30min;

struct WorkloadKind {
  const char* name;
  WorkloadPtr (*create)(const WorkloadContext&, Random);
  std::size_t percent_of_seeds;
  std::string_view excluded_by;  // An earlier kind that needs other settings.
  std::size_t percent_of_tiered_seeds = percent_of_seeds;
};

constexpr WorkloadKind kWorkloadKinds[] = {
    {"producers", idempotent_producers, 100},  {"transactions", transactions, 35, "", 80},
    {"compaction", log_cleanup, 20, "", 40},   {"tenants", tenants, 10},
    {"groups", consumer_groups, 30},           {"shares", share_groups, 20},
    {"streams", streams_groups, 10},           {"admin", administration, 25},
    {"access", access_control, 13, "tenants"}, {"rejections", rejected_requests, 12},
    {"upgrade", feature_upgrade, 12},          {"tiering", tiered_topics, 0, "", 100}};

Schedule schedule_of(const Scenario& scenario) {
  Schedule schedule = Schedule::draw(Random(scenario.seed).branch("faults"), is_tiered(scenario.seed));
  if (scenario.faults)
    std::erase_if(schedule.entries,
                  [&](const auto& entry) { return std::ranges::count(*scenario.faults, entry.number) == 0; });
  return schedule;
}

// The course of one simulation.  It runs in the operator's process.
class Simulation {
 public:
  explicit Simulation(const Scenario& scenario)
      : random_(scenario.seed), cluster_(Layout::draw(random_.branch("layout"))), schedule_(schedule_of(scenario)) {
    if (is_tiered(scenario.seed)) cluster_.layout.store = std::make_shared<Disk>();
  }

  void run() {
    choose_workloads();
    start_cluster();
    start_clients();
    schedule_.run(cluster_);
    context_.is_stopping = true;
    for (const auto& socket : network().sockets_of(probing_->machine()))
      if (socket->is_silenced()) socket->abort(ECONNRESET);
    cluster_.wait_until_whole();
    note_in_timeline("the cluster is whole");
    is_healed_ = true;
    for (Process* const application : applications_) application->wait_for_exit();
    probing_->kill();
    if (cluster_.layout.store) check_deletion_of_objects(cluster_, random_.branch("deletion"));
    if (random_.branch("idle").percent(3)) check_resource_levels(cluster_);
    cluster_.wait_until_whole();
    const CommittedEnds committed = invariants_.committed();
    cluster_.stop();
    for (Node& node : cluster_.nodes) node.cut_power();
    compare_stored_logs(cluster_, committed);
  }

 private:
  void choose_workloads() {
    context_ = {cluster_.bootstrap_of_applications(), cluster_.broker_addresses(kSaslPort),
                cluster_.broker_addresses()};
    const bool has_store = cluster_.layout.store != nullptr;
    if (has_store) {
      for (const auto& [key, value] : draw_tiered_node_settings(random_.branch("store")))
        cluster_.layout.common[key] = value;
      context_.tiered_topic = draw_tiered_topic_settings(random_.branch("tiered topic"));
    }
    for (const WorkloadKind& kind : kWorkloadKinds) {
      Random random = random_.branch(kind.name);
      if (!random.percent(has_store ? kind.percent_of_tiered_seeds : kind.percent_of_seeds)) continue;
      if (std::ranges::any_of(workloads_, [&](const auto& one) { return one.first == kind.excluded_by; })) continue;
      Workload& workload = *workloads_.emplace_back(kind.name, kind.create(context_, random)).second;
      workload.configure(cluster_.layout.common);
      workload.configure_format(cluster_.layout.format);
    }
  }

  void start_cluster() {
    note_in_timeline(cluster_.layout.describe());
    for (const auto& [key, value] : cluster_.layout.common) note(fmt::format("{}={}", key, value));
    for (const auto& [key, value] : context_.tiered_topic) note(fmt::format("tiered topics: {}={}", key, value));
    cluster_.start(random_, [this](Node& node, Incarnation& incarnation) { invariants_.check(node, incarnation); });
    this_process().start_thread([this] {
      for (;; sleep_for(130ms)) cluster_.note_recoveries();
    });
    for (Node& node : cluster_.nodes) this_process().start_thread([&node] { keep_checking_publication(node); });
  }

  // Returns when all are prepared.
  void start_clients() {
    Machine& machine = network().add_machine("clients");
    probing_ = &Process::start(machine, "probe", [this] {
      probe_.start(random_.branch("probe"));
      for (Node& node : cluster_.nodes)
        if (node.is_broker() && cluster_.layout.common.contains("muir.admin.listener"))
          this_process().start_thread([this, &node] { keep_checking_readiness(cluster_, node); });
      ++prepared_;
      return *this_process().wait_for_exit();
    });
    for (const auto& [name, workload] : workloads_)
      applications_.push_back(&Process::start(machine, name, [this, &own = *workload] { return run_workload(own); }));
    wait_until([this] { return prepared_ == workloads_.size() + 1; });
  }

  int run_workload(Workload& workload) {
    workload.prepare();
    ++prepared_;
    workload.run();
    wait_until([this] { return is_healed_; });
    note_in_timeline(fmt::format("verified {}: {}", this_process().name(), workload.verify()));
    return 0;
  }

  const Random random_;
  Cluster cluster_;
  const Schedule schedule_;
  Invariants invariants_{cluster_};
  AvailabilityProbe probe_{cluster_};
  WorkloadContext context_;
  std::vector<std::pair<std::string, WorkloadPtr>> workloads_;
  std::vector<Process*> applications_;
  Process* probing_ = nullptr;
  std::size_t prepared_ = 0;
  bool is_healed_ = false;
};

}  // namespace

std::vector<int> fault_numbers(const Scenario& scenario) {
  std::vector<int> numbers;
  for (const Schedule::Entry& entry : schedule_of(scenario).entries) numbers.push_back(entry.number);
  return numbers;
}

void simulate(const Scenario& scenario) {
  begin_repeatable_heap();
  Random random = Random(scenario.seed).branch("system");
  scheduler().random = random.branch("order", scenario.order);
  scheduler().wake_delay_max = random.one_of({20us, 100us, 300us});
  network().delay_max = random.one_of({100us, 1000us, 8000us});
  network().buffer_bytes = random.one_of<std::size_t>({1 << 10, 64 << 10, 64 << 10});
  scheduler().after(kSimulationMax, [] { violation("no end", "a client or a node still waits"); });
  Process::start(network().add_machine("operator"), "operator", [&scenario] {
    pool_threads(2);  // Its first call blocks while it initializes a static variable, which two nodes must not do.
    Simulation simulation(scenario);
    simulation.run();
    scheduler().stop();
    return *this_process().wait_for_exit();
  });
  scheduler().run();
}

}  // namespace muir::simulation
