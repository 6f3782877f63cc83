#include "compat-tests/faults/simulation/runner/simulation.h"

#include <algorithm>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/checks/resource_levels.h"
#include "compat-tests/faults/simulation/checks/stored_objects.h"
#include "compat-tests/faults/simulation/cluster/tiered_store.h"
#include "compat-tests/faults/simulation/faults/schedule.h"
#include "compat-tests/faults/simulation/faults/unclean_elections.h"
#include "compat-tests/faults/simulation/runner/link_operator.h"
#include "compat-tests/faults/simulation/runner/standby_operator.h"
#include "compat-tests/faults/simulation/runner/undelete_operator.h"
#include "compat-tests/faults/simulation/system/heap.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/socket.h"
#include "compat-tests/faults/simulation/undamaged/harmless_faults.h"
#include "compat-tests/faults/simulation/undamaged/undamaged_seed.h"
#include "compat-tests/faults/simulation/workloads/workload.h"
#include "wire/base/thread_count.h"

namespace muir::simulation {
namespace {

constexpr Duration kSimulationMax = 30min;
constexpr Duration kLinkedFaultsLength = 25s;
constexpr std::uint64_t kFirstDenseSeed = 10'000'000'000;
constexpr std::uint64_t kFirstFreeSeed = 2 * kFirstDenseSeed;
constexpr std::uint64_t kFirstUndamagedSeed = 3 * kFirstDenseSeed;
constexpr std::uint64_t kFirstSessionSeed = 4 * kFirstDenseSeed;
constexpr int kFaultsOfOneClusterMax = 1000;  // The numbers of those at the destination of a link are higher.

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

// With a link, the percentages are those of switches.  A failover loses records, which only the first kind allows.
constexpr WorkloadKind kLinkedWorkloadKinds[] = {
    {"moved", link_clients, 100},    {"producers", idempotent_producers, 50}, {"transactions", transactions, 70},
    {"compaction", log_cleanup, 15}, {"groups", consumer_groups, 40},         {"shares", share_groups, 20},
    {"streams", streams_groups, 10}};

constexpr WorkloadKind kFreeWorkloadKinds[] = {{"keyed", keyed_transactions, 40}, {"single", single_replicas, 15}};

constexpr WorkloadKind kSessionWorkloadKinds[] = {{"sessions", fetch_sessions, 100},
                                                  {"producers", idempotent_producers, 30}};

bool has_free_faults(const Scenario& scenario) {
  return scenario.seed / kFirstDenseSeed == kFirstFreeSeed / kFirstDenseSeed;
}
bool is_undamaged(const Scenario& scenario) {
  return scenario.seed / kFirstDenseSeed == kFirstUndamagedSeed / kFirstDenseSeed;
}
bool has_sessions(const Scenario& scenario) {
  return scenario.seed / kFirstDenseSeed == kFirstSessionSeed / kFirstDenseSeed;
}
// Only without faults is there a bound for the fetches of followers.
bool has_no_faults(const Scenario& scenario) { return has_sessions(scenario) && scenario.seed % 4 == 0; }
bool has_tiering(const Scenario& scenario) {
  return !is_undamaged(scenario) && !has_sessions(scenario) && is_tiered(scenario.seed % kFirstDenseSeed);
}
bool has_link(const Scenario& scenario) {
  return !has_free_faults(scenario) && !is_undamaged(scenario) && !has_sessions(scenario) &&
         is_linked(scenario.seed % kFirstDenseSeed);
}

bool has_standby(const Scenario& scenario) { return has_link(scenario) && scenario.seed % 1'000'000 >= 500'000; }

Schedule with_chosen_faults(Schedule schedule, const Scenario& scenario) {
  if (has_link(scenario)) schedule.length = kLinkedFaultsLength;
  std::erase_if(schedule.entries, [&](const auto& entry) { return entry.after >= schedule.length; });
  if (scenario.faults)
    std::erase_if(schedule.entries,
                  [&](const auto& entry) { return std::ranges::count(*scenario.faults, entry.number) == 0; });
  return schedule;
}

// A switch seldom succeeds while both clusters have faults, so some sources have none.
Schedule schedule_of(const Scenario& scenario) {
  const Random random = Random(scenario.seed).branch("faults");
  if (is_undamaged(scenario)) return with_chosen_faults(draw_harmless_faults(random), scenario);
  auto draw = scenario.seed < kFirstDenseSeed || has_sessions(scenario) ? Schedule::draw : Schedule::draw_dense;
  if (has_free_faults(scenario)) draw = Schedule::draw_free;
  Schedule schedule = draw(random, has_tiering(scenario) ? tiering_faults() : std::vector<FaultKind>());
  if (has_link(scenario) && random.branch("healthy source").percent(40)) schedule.entries.clear();
  if (has_no_faults(scenario)) schedule.entries.clear();
  return with_chosen_faults(std::move(schedule), scenario);
}

Schedule destination_schedule_of(const Scenario& scenario) {
  if (!has_link(scenario)) return {};
  Schedule schedule = Schedule::draw(Random(scenario.seed).branch("destination faults"),
                                     has_standby(scenario) ? process_faults() : link_faults());
  for (Schedule::Entry& entry : schedule.entries) entry.number += kFaultsOfOneClusterMax;
  return with_chosen_faults(std::move(schedule), scenario);
}

// The course of one simulation.  It runs in the operator's process.
class Simulation {
 public:
  explicit Simulation(const Scenario& scenario)
      : random_(scenario.seed),
        cluster_(random_),
        schedule_(schedule_of(scenario)),
        destination_schedule_(destination_schedule_of(scenario)),
        context_{cluster_.bootstrap_of_applications(), cluster_.broker_addresses(kSaslPort),
                 cluster_.broker_addresses()} {
    if (has_free_faults(scenario)) prepare_free_faults();
    if (has_tiering(scenario)) cluster_.layout.store = std::make_shared<Disk>();
    if (has_no_faults(scenario)) cluster_.layout.common["replica.fetch.wait.max.ms"] = "1500";
    context_.cluster = &cluster_;
    has_sessions_ = has_sessions(scenario);
    is_undamaged_ = is_undamaged(scenario);
    has_standby_ = has_standby(scenario);
    undeletes_ = has_standby_ && scenario.seed % 1'000'000 >= 750'000;
    if (has_link(scenario) && !has_standby_) link_.emplace(cluster_, context_, random_.branch("link"));
  }

  void run() {
    if (is_undamaged_) return run_undamaged_seed(cluster_, schedule_, random_.branch("undamaged"));
    if (undeletes_) return run_undelete_seed(cluster_, schedule_, random_.branch("undelete"));
    if (has_standby_) return run_standby_seed(cluster_, schedule_, destination_schedule_, random_.branch("standby"));
    link_ ? choose_linked_workloads() : choose_workloads();
    for (const auto& [key, value] : context_.tiered_topic) note(fmt::format("tiered topics: {}={}", key, value));
    cluster_.start_checked();
    if (link_) link_->start();
    start_clients();
    if (link_) link_->begin(destination_schedule_);
    schedule_.run(cluster_);
    if (link_) link_->await_promotion();
    if (cluster_.layout.has_free_faults)
      this_process().start_thread([this] { keep_electing_after_new_disks(cluster_, random_.branch("elections")); });
    context_.is_stopping = true;
    for (const auto& socket : network().sockets_of(probing_->machine()))
      if (socket->is_silenced()) socket->abort(ECONNRESET);
    cluster_.wait_until_whole();
    if (link_) link_->destination.wait_until_whole();
    note_in_timeline("the cluster is whole");
    is_healed_ = true;
    for (Process* const application : applications_) application->wait_for_exit();
    if (cluster_.layout.has_free_faults) cluster_.check_repairs();
    probing_->kill();
    if (cluster_.layout.store) check_deletion_of_objects(cluster_, random_.branch("deletion"));
    if (random_.branch("idle").percent(3)) check_resource_levels(link_ ? link_->destination : cluster_);
    if (link_) link_->finish();
    cluster_.finish();
  }

 private:
  void prepare_free_faults() {
    cluster_.layout.has_free_faults = true;
    Settings& settings = cluster_.layout.common;
    settings["muir.election.replica.wait.ms"] = settings["initial.broker.registration.timeout.ms"] = "600000";
    settings["replica.selector.class"] = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
    if (random_.branch("scrubbing").percent(25)) settings["muir.log.scrub.interval.ms"] = "10000";
    context_.racks = cluster_.broker_addresses();
  }

  void choose_workloads() {
    const bool has_store = cluster_.layout.store != nullptr;
    if (has_store) {
      for (const auto& [key, value] : draw_tiered_node_settings(random_.branch("store")))
        cluster_.layout.common[key] = value;
      context_.tiered_topic = draw_tiered_topic_settings(random_.branch("tiered topic"));
    }
    std::vector<WorkloadKind> kinds(std::begin(kWorkloadKinds), std::end(kWorkloadKinds));
    if (has_sessions_) kinds.assign(std::begin(kSessionWorkloadKinds), std::end(kSessionWorkloadKinds));
    if (cluster_.layout.has_free_faults) {
      std::erase_if(kinds, [](const WorkloadKind& kind) { return kind.create == feature_upgrade; });
      kinds.insert(kinds.end(), std::begin(kFreeWorkloadKinds), std::end(kFreeWorkloadKinds));
    }
    for (const WorkloadKind& kind : kinds) {
      Random random = random_.branch(kind.name);
      if (!random.percent(has_store ? kind.percent_of_tiered_seeds : kind.percent_of_seeds)) continue;
      if (std::ranges::any_of(workloads_, [&](const auto& one) { return one.first == kind.excluded_by; })) continue;
      Workload& workload = *workloads_.emplace_back(kind.name, kind.create(context_, random)).second;
      workload.configure(cluster_.layout.common);
      workload.configure_format(cluster_.layout.format);
    }
  }

  void choose_linked_workloads() {
    Settings needed;
    for (const WorkloadKind& kind : kLinkedWorkloadKinds) {
      Random random = random_.branch(kind.name);
      if (random.percent(kind.percent_of_seeds))
        workloads_.emplace_back(kind.name, kind.create(context_, random)).second->configure(needed);
      if (context_.link->is_failover) break;
    }
    for (const auto& [key, value] : needed) cluster_.layout.common[key] = link_->destination.layout.common[key] = value;
  }

  // Returns when all are prepared.
  void start_clients() {
    Machine& machine = network().add_machine("clients");
    probing_ = &Process::start(machine, "probe", [this] {
      cluster_.start_probes();
      if (link_) link_->destination.start_probes();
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
  CheckedCluster cluster_;  // The source, if there is a link.
  const Schedule schedule_;
  const Schedule destination_schedule_;
  WorkloadContext context_;
  std::optional<LinkOperator> link_;
  std::vector<std::pair<std::string, WorkloadPtr>> workloads_;
  std::vector<Process*> applications_;
  Process* probing_ = nullptr;
  std::size_t prepared_ = 0;
  bool is_healed_ = false;
  bool has_standby_ = false;
  bool undeletes_ = false;
  bool is_undamaged_ = false;
  bool has_sessions_ = false;
};

}  // namespace

std::vector<int> fault_numbers(const Scenario& scenario) {
  std::vector<int> numbers;
  for (const Schedule& schedule : {schedule_of(scenario), destination_schedule_of(scenario)})
    for (const Schedule::Entry& entry : schedule.entries) numbers.push_back(entry.number);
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
