#include <memory>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include "server/cli/commands/upkeep_verbs.h"
#include "server/cli/commands/verbs.h"
#include "server/client/admin/json_values.h"
#include "server/client/balancer/broker_removal.h"
#include "server/client/balancer/executor.h"

namespace muir::server {
namespace {

namespace json = boost::json;
using balancer::ClusterState;
using balancer::Plan;
using operations::ClusterConnection;
using operations::invalid_argument;
using operations::json_numbers;
using operations::json_text;

struct BalanceOptions {
  bool is_dry_run = false;
  balancer::BalanceSettings settings;
  balancer::BrokerId leaving = -1;  // For remove-broker.
};

// The limits are those of the keys muir.balancer.*.
operations::OperationResult<> check(const balancer::BalanceSettings& settings) {
  if (settings.throttle_bytes_per_second < 1024) return invalid_argument("--throttle must be at least 1024.");
  if (settings.batch_size < 1 || settings.batch_size > 200) return invalid_argument("--batch-size must be 1 to 200.");
  if (settings.tolerance.percent < 1 || settings.tolerance.percent > 100)
    return invalid_argument("--tolerance-percent must be 1 to 100.");
  if (settings.tolerance.bytes_min < 0) return invalid_argument("--tolerance-bytes must not be negative.");
  if (settings.disk_percent_max < 1 || settings.disk_percent_max > 100)
    return invalid_argument("--max-disk-percent must be 1 to 100.");
  return {};
}

std::int64_t copied_bytes_of(const Plan& plan) {
  std::int64_t bytes = 0;
  for (const balancer::Move& move : plan) bytes += move.copied_bytes();
  return bytes;
}

json::array describe_moves(const Plan& plan) {
  json::array moves;
  for (const balancer::Move& move : plan) {
    moves.push_back(json::object{{"topic", json_text(move.partition.first)},
                                 {"partition", move.partition.second},
                                 {"replicas", json_numbers(move.from)},
                                 {"new_replicas", json_numbers(move.to)},
                                 {"leader", move.leader},
                                 {"new_leader", move.to.front()},
                                 {"copied_bytes", move.copied_bytes()}});
  }
  return moves;
}

json::array describe_brokers(const balancer::ClusterLoad& before, const balancer::ClusterLoad& after) {
  auto totals_after = balancer::totals_of(after);
  json::array brokers;
  for (const auto& [id, totals] : balancer::totals_of(before)) {
    const std::string& rack = before.brokers.at(id).rack;
    brokers.push_back(json::object{{"id", id},
                                   {"rack", rack.empty() ? json::value() : json_text(rack)},
                                   {"bytes", totals.bytes},
                                   {"bytes_after", totals_after[id].bytes},
                                   {"replicas", totals.replicas},
                                   {"replicas_after", totals_after[id].replicas},
                                   {"leaders", totals.leaders},
                                   {"leaders_after", totals_after[id].leaders}});
  }
  return brokers;
}

// Says what the plan has left out.
json::array describe_limits(const ClusterState& state) {
  json::array warnings;
  const auto warn = [&warnings](const std::string& text) { warnings.push_back(json_text(text)); };
  for (const balancer::BrokerId id : state.missing_brokers) warn(fmt::format("Broker {} is not running.", id));
  for (const auto& [id, broker] : state.load.brokers) {
    if (!broker.is_open)
      warn(fmt::format("Broker {} is left as it is: its log directories are cordoned or offline.", id));
    else if (broker.room_bytes.value_or(0) < 0)
      warn(fmt::format("A disk of broker {} is fuller than --max-disk-percent.", id));
  }
  const auto fixed =
      std::ranges::count_if(state.load.partitions, [](const auto& one) { return !one.second.is_movable; });
  if (fixed > 0) warn(fmt::format("Partitions that stay because they are being moved or are not in sync: {}.", fixed));
  return warnings;
}

// A terminal gets a line that changes; a file gets a line for each batch, and every 15 s.  `plan` is empty until it is
// made.
balancer::Executor::Hooks hooks_for(ClusterConnection& cluster, const Plan& plan) {
  const auto pause = [](std::chrono::milliseconds time) { return std::this_thread::sleep_for(time), true; };
  const auto report = [&cluster, &plan, printed_at = std::chrono::steady_clock::now()](
                          const balancer::BalanceProgress& done, std::size_t running_moves) mutable {
    if (plan.empty())
      return cluster.report_progress(fmt::format("Waiting for {} moves of an earlier run", running_moves));
    const std::string text = fmt::format("Completed {} of {} moves, {} of {}", done.moves, plan.size(),
                                         bytes_text(done.copied_bytes), bytes_text(copied_bytes_of(plan)));
    cluster.report_progress(text);
    const auto now = std::chrono::steady_clock::now();
    if (::isatty(STDERR_FILENO) != 0 || (running_moves > 0 && now - printed_at < std::chrono::seconds{15})) return;
    printed_at = now;
    fmt::print(stderr, "muir: {}{}\n", text,
               running_moves == 0 ? "" : ". If this does not advance, run muir cluster health");
  };
  return {pause, report};
}

operations::JsonResult balance(ClusterConnection& cluster, const BalanceOptions& options) {
  const balancer::BalanceSettings& settings = options.settings;
  if (const auto checked = check(settings); !checked) return checked.error();
  Plan plan;
  balancer::Executor executor(cluster, settings, hooks_for(cluster, plan));
  if (!options.is_dry_run)
    if (const auto resumed = executor.resume(); !resumed) return resumed.error();
  const auto state = balancer::read_cluster_state(cluster, settings.disk_percent_max);
  if (!state) return state.error();
  plan = balancer::plan_balance(state->load, settings.tolerance);
  balancer::ClusterLoad after = balancer::after_plan(state->load, plan);
  if (!options.is_dry_run && !plan.empty()) {
    if (const auto executed = executor.execute(plan); !executed) return executed.error();
    auto reached = balancer::read_cluster_state(cluster, settings.disk_percent_max);
    if (!reached) return reached.error();
    after = std::move(reached->load);
  }
  const balancer::BalanceProgress& done = executor.progress();
  json::array warnings = describe_limits(*state);
  for (const std::string& warning : done.warnings) warnings.push_back(json_text(warning));
  return json::object{{"is_dry_run", options.is_dry_run},
                      {"moves", describe_moves(plan)},
                      {"brokers", describe_brokers(state->load, after)},
                      {"planned_bytes", copied_bytes_of(plan)},
                      {"completed_moves", done.moves},
                      {"skipped_moves", done.skipped_moves},
                      {"warnings", std::move(warnings)}};
}

operations::JsonResult remove_broker(ClusterConnection& cluster, const BalanceOptions& options) {
  if (const auto checked = check(options.settings); !checked) return checked.error();
  Plan plan;
  balancer::Executor executor(cluster, options.settings, hooks_for(cluster, plan));
  if (!options.is_dry_run)
    if (const auto resumed = executor.resume(); !resumed) return resumed.error();
  const auto state = balancer::read_cluster_state(cluster, options.settings.disk_percent_max);
  if (!state) return state.error();
  if (const auto checked = balancer::check_removal(cluster, *state, options.leaving); !checked) return checked.error();
  auto planned = balancer::plan_removal(state->load, options.leaving);
  if (!planned) return planned.error();
  plan = std::move(*planned);
  if (!options.is_dry_run) {
    if (const auto executed = executor.execute(plan); !executed) return executed.error();
    if (const auto removed = balancer::unregister_empty_broker(cluster, options.leaving); !removed)
      return removed.error();
  }
  json::array warnings;
  for (const std::string& warning : executor.progress().warnings) warnings.push_back(json_text(warning));
  return json::object{{"is_dry_run", options.is_dry_run},
                      {"broker", options.leaving},
                      {"moves", describe_moves(plan)},
                      {"brokers", describe_brokers(state->load, balancer::after_plan(state->load, plan))},
                      {"planned_bytes", copied_bytes_of(plan)},
                      {"warnings", std::move(warnings)}};
}

std::string summary_of(const json::value& result) {
  const std::size_t moves = result.at("moves").as_array().size();
  if (result.as_object().contains("broker") && !result.at("is_dry_run").as_bool())
    return fmt::format("Broker {} is empty and unregistered. Disable its service, or it registers again.",
                       cell_text(result.at("broker")));
  if (moves == 0) return "There is nothing to move.";
  if (result.at("is_dry_run").as_bool())
    return fmt::format("The plan changes {} partitions and copies {}. Without --dry-run it is carried out.", moves,
                       bytes_text(result.at("planned_bytes")));
  const bool has_skipped = result.at("skipped_moves").as_int64() > 0;
  return fmt::format("Completed {} of {} moves.{}", cell_text(result.at("completed_moves")), moves,
                     has_skipped ? " The cluster has changed meanwhile; run the command again." : "");
}

void show_balance(const json::value& result, Report& report) {
  if (!result.at("moves").as_array().empty()) {
    report.add_table(result.at("moves"), {{"TOPIC", "topic"},
                                          {"PARTITION", "partition"},
                                          {"REPLICAS", "replicas"},
                                          {"AFTER", "new_replicas"},
                                          {"LEADER", "leader"},
                                          {"AFTER", "new_leader"},
                                          {"COPIED", "copied_bytes", bytes_text}});
  }
  report.add_table(result.at("brokers"), {{"BROKER", "id"},
                                          {"RACK", "rack"},
                                          {"SIZE", "bytes", bytes_text},
                                          {"AFTER", "bytes_after", bytes_text},
                                          {"REPLICAS", "replicas"},
                                          {"AFTER", "replicas_after"},
                                          {"LEADERS", "leaders"},
                                          {"AFTER", "leaders_after"}});
  report.add_sentence(summary_of(result));
}

void add_move_options(const Command& command, BalanceOptions& options) {
  balancer::BalanceSettings& settings = options.settings;
  command.add_flag("--dry-run", options.is_dry_run, "Show the plan and change nothing");
  command.add("--throttle", settings.throttle_bytes_per_second, "Bytes a second that each broker sends or receives")
      .show_default();
  command.add("--batch-size", settings.batch_size, "Partitions that are copied at the same time").show_default();
}

}  // namespace

void add_balance_verb(Verbs& verbs, const Command& cluster) {
  const auto options = std::make_shared<BalanceOptions>();
  const Command command = verbs.add(
      cluster,
      {"balance", "Move replicas and leaders until the brokers have equal shares", "muir cluster balance --dry-run",
       [options](ClusterConnection& connection) { return balance(connection, *options); }, show_balance});
  balancer::BalanceSettings& settings = options->settings;
  add_move_options(command, *options);
  command.add("--tolerance-percent", settings.tolerance.percent, "How far bytes and leaders may be from the mean")
      .show_default();
  command.add("--tolerance-bytes", settings.tolerance.bytes_min, "A difference in bytes that is always tolerated")
      .show_default();
  command.add("--max-disk-percent", settings.disk_percent_max, "Fill no disk beyond this, and relieve fuller ones")
      .show_default();
}

void add_remove_broker_verb(Verbs& verbs, const Command& cluster) {
  const auto options = std::make_shared<BalanceOptions>();
  const Command command =
      verbs.add(cluster, {"remove-broker", "Move all replicas off a broker, and unregister it",
                          "muir cluster remove-broker 4 --dry-run",
                          [options](ClusterConnection& connection) { return remove_broker(connection, *options); },
                          show_balance, Verb::Effect::destructive});
  command.add("ID", options->leaving, "The node.id of the broker").required();
  add_move_options(command, *options);
  command.add("--max-disk-percent", options->settings.disk_percent_max, "Fill no disk beyond this").show_default();
}

}  // namespace muir::server
