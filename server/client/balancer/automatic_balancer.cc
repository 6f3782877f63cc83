#include "server/client/balancer/automatic_balancer.h"

#include <thread>

#include <fmt/ranges.h>

#include "server/client/admin/configs.h"
#include "server/client/balancer/executor.h"
#include "server/client/connection/dialer.h"
#include "server/config/broker_config.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/key_table.h"
#include "server/config/keys/key_values.h"
#include "server/runtime/log.h"
#include "wire/base/stoppable_sleep.h"

namespace muir::server::balancer {
namespace {

constexpr const char* kEnableKey = "muir.balancer.enable";

BalanceSettings settings_of(const KeyValues& values) {
  return {{values.int32("muir.balancer.tolerance.percent"), values.int64("muir.balancer.tolerance.min.bytes")},
          values.int32("muir.balancer.disk.max.percent"),
          values.int64("muir.balancer.throttle.bytes.per.second"),
          values.int32("muir.balancer.batch.size")};
}

// Returns whether no running broker with a lower id has the balancer enabled.
OperationResult<bool> is_responsible(ClusterConnection& cluster, BrokerId self) {
  const auto layout = operations::read_layout(cluster, std::vector<std::string>());
  if (!layout) return layout.error();
  for (const auto& [id, address] : layout->brokers) {
    if (id >= self) return id == self;
    const auto described = operations::describe_configs(
        cluster, {operations::ConfigResource::Type::broker, std::to_string(id)}, operations::ConfigScope::all);
    if (!described) return described.error();
    for (const auto& config : described->at("configs").as_array()) {
      const auto* const value = config.at("value").if_string();
      if (config.at("name").as_string() == kEnableKey && value != nullptr && to_lower(trim(*value)) == "true")
        return false;
    }
  }
  return false;
}

}  // namespace

class AutomaticBalancer::Worker {
 public:
  Worker(BrokerId self, const KeyValues& values, std::string address, std::shared_ptr<const NodeSecurity> security)
      : self_(self),
        settings_(settings_of(values)),
        interval_(values.milliseconds("muir.balancer.interval.ms")),
        address_(std::move(address)),
        dialer_(std::move(security)),
        thread_([this] { run(); }) {}

  ~Worker() {
    stop_.request_stop();
    dialer_.interrupt();
    thread_.join();
  }

 private:
  // Returns false if the thread is to end.
  bool pause(std::chrono::milliseconds time) { return sleep_unless_stopped(time, stop_.get_token()); }

  void run() {
    while (pause(interval_)) {
      ClusterConnection cluster(address_, dialer_, {});
      const auto balanced = balance(cluster);
      if (!balanced && pause({}))
        log_warn("Failed to balance the cluster", field("reason", balanced.error().to_string()));
    }
  }

  OperationResult<> balance(ClusterConnection& cluster) {
    const auto responsible = is_responsible(cluster, self_);
    if (!responsible) return responsible.error();
    if (!*responsible) return {};
    Executor executor(cluster, settings_, {[this](std::chrono::milliseconds time) { return pause(time); }, log_batch});
    if (auto resumed = executor.resume(); !resumed) return resumed;
    const auto state = read_cluster_state(cluster, settings_.disk_percent_max);
    if (!state) return state.error();
    // The missing brokers are probably restarting, and a running reassignment is the work of an operator.
    if (!state->missing_brokers.empty() || !state->reassignments.empty()) {
      log_info("Postponed balancing",
               field("missing_brokers", fmt::format("{}", fmt::join(state->missing_brokers, ","))),
               field("reassignments", state->reassignments.size()));
      return {};
    }
    const Plan plan = plan_balance(state->load, settings_.tolerance);
    if (plan.empty()) return {};
    log_info("Started to balance the cluster", field("moves", plan.size()));
    auto executed = executor.execute(plan);
    const BalanceProgress& done = executor.progress();
    for (const std::string& warning : done.warnings) log_warn("Balancing has a warning", field("text", warning));
    if (executed)
      log_info("Balanced the cluster", field("moves", done.moves), field("skipped_moves", done.skipped_moves),
               field("copied_bytes", done.copied_bytes));
    return executed;
  }

  static void log_batch(const BalanceProgress& done, std::size_t running_moves) {
    if (running_moves == 0)
      log_info("Completed a batch of moves", field("moves", done.moves), field("copied_bytes", done.copied_bytes));
  }

  const BrokerId self_;
  const BalanceSettings settings_;
  const std::chrono::milliseconds interval_;
  const std::string address_;
  const Dialer dialer_;
  std::stop_source stop_;
  std::thread thread_;  // Last, because it uses the other members.
};

std::unique_ptr<AutomaticBalancer> AutomaticBalancer::start(const BrokerConfig& config, std::string address,
                                                            std::shared_ptr<const NodeSecurity> security) {
  const auto values = KeyValues::parse(muir_keys(), config.effective());  // BrokerConfig::load() has checked them.
  if (!values->boolean(kEnableKey)) return nullptr;
  auto worker = std::make_unique<Worker>(config.node_id.value, *values, std::move(address), std::move(security));
  return std::unique_ptr<AutomaticBalancer>(new AutomaticBalancer(std::move(worker)));
}

AutomaticBalancer::AutomaticBalancer(std::unique_ptr<Worker> worker) : worker_(std::move(worker)) {}

AutomaticBalancer::~AutomaticBalancer() = default;

}  // namespace muir::server::balancer
