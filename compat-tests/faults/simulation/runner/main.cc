// test compat/simulation tier=deep seconds=1800 cpus=1: {build}/cluster_simulation 0 200
// test compat/simulation/tiered tier=deep seconds=900 cpus=1: {build}/cluster_simulation 1000000 30
// test compat/simulation/losses tier=deep seconds=900 cpus=1: {build}/cluster_simulation 20000000000 40
// test compat/simulation/undamaged tier=deep seconds=900 cpus=1: {build}/cluster_simulation 30000000000 30
// test compat/simulation/sessions tier=deep seconds=900 cpus=1: {build}/cluster_simulation 40000000000 40
// test compat/simulation/linked tier=deep seconds=900 cpus=1: {build}/cluster_simulation 2000000 6
// test compat/simulation/standby tier=deep seconds=900 cpus=1: {build}/cluster_simulation 2500000 10
// test compat/simulation/undelete tier=deep seconds=900 cpus=1: {build}/cluster_simulation 2750000 20

// The command line of the simulation.  docs/internals/simulation.md explains it.
#include <algorithm>
#include <cstdio>
#include <limits>
#include <random>
#include <span>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <sched.h>

#include "compat-tests/faults/simulation/runner/huge_pages.h"
#include "compat-tests/faults/simulation/runner/trial.h"

namespace muir::simulation {
namespace {

constexpr const char* kUsage =
    R"(usage: cluster_simulation [FIRST [COUNT]]     try seeds until one fails, shrink it and show it; by default new seeds, for ever
       cluster_simulation list FIRST COUNT    try all these seeds, and list those that fail
       cluster_simulation run SCENARIO ...    try these scenarios, and print their digests
       cluster_simulation show SCENARIO       print the merged logs and the timeline
       cluster_simulation shrink SCENARIO     the same, with only the faults that the failure needs
A SCENARIO is SEED[/ORDER][:FAULT,...].
)";
constexpr std::uint64_t kSeedsPerProgressLine = 100;

std::size_t processors() {
  cpu_set_t allowed;
  return ::sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? static_cast<std::size_t>(CPU_COUNT(&allowed)) : 1;
}

int print_result(const Verdict& verdict) {
  fmt::print("seed {} {}\n", verdict.scenario.to_string(),
             verdict.has_passed() ? "passed with the digest " + verdict.digest
                                  : fmt::format("failed: {}: {}", verdict.rule, verdict.details));
  return verdict.has_passed() ? 0 : 1;
}

int show(const Verdict& verdict) {
  fmt::print("== logs\n{}== timeline\n{}", verdict.log, verdict.timeline);
  return print_result(verdict);
}

int shrink_and_show(const Verdict& verdict) { return show(verdict.has_passed() ? verdict : shrink(verdict)); }

struct Totals {
  void add(const Verdict& verdict) {
    ++seeds;
    if (!verdict.has_passed()) ++failures;
    simulated_seconds += verdict.simulated_seconds;
    cpu_seconds += verdict.cpu_seconds;
  }
  void print() const {
    fmt::print("{} seeds, {} failed, {:.0f} s simulated in {:.0f} s of CPU: {:.0f} times real time\n", seeds, failures,
               simulated_seconds, cpu_seconds, simulated_seconds / cpu_seconds);
  }

  std::uint64_t seeds = 0;
  std::uint64_t failures = 0;
  double simulated_seconds = 0;
  double cpu_seconds = 0;
};

// Returns the first failure.
std::optional<Verdict> search(std::uint64_t first, std::uint64_t count, bool stops_at_failure) {
  fmt::print("trying seeds from {} on\n", first);
  move_code_to_huge_pages();
  Trials trials;
  Totals totals;
  std::optional<Verdict> failure;
  for (std::uint64_t started = 0; started < count || trials.running() > 0;) {
    while (started < count && trials.running() < processors()) trials.start({first + started++});
    const Verdict verdict = trials.take();
    totals.add(verdict);
    if (!verdict.has_passed()) print_result(verdict);
    if (!verdict.has_passed() && !failure) failure = verdict;
    if (failure && stops_at_failure) count = started;
    if (totals.seeds % kSeedsPerProgressLine == 0 || totals.seeds == count) totals.print();
  }
  return failure;
}

int run_each(std::span<const Scenario> scenarios) {
  int status = 0;
  for (const Scenario& scenario : scenarios) status |= print_result(try_scenario(scenario));
  return status;
}

// Returns nothing if the command does not take these arguments.
std::optional<int> run_command(std::string_view command, std::span<const Scenario> given) {
  if (command == "list" && given.size() == 2) return search(given[0].seed, given[1].seed, false) ? 1 : 0;
  if (command == "run" && !given.empty()) return run_each(given);
  if (command == "show" && given.size() == 1) return show(try_scenario(given[0]));
  if (command == "shrink" && given.size() == 1) return shrink_and_show(try_scenario(given[0]));
  if (!command.empty() || given.size() > 2) return std::nullopt;
  const auto failure = search(given.empty() ? std::random_device()() : given[0].seed,
                              given.size() == 2 ? given[1].seed : std::numeric_limits<std::uint64_t>::max(), true);
  return failure ? shrink_and_show(*failure) : 0;
}

std::optional<int> run_arguments(std::span<char*> arguments) {
  const bool has_command = !arguments.empty() && !Scenario::parse(arguments.front());
  std::vector<Scenario> given;
  for (const char* const argument : arguments.subspan(has_command ? 1 : 0)) {
    const std::optional<Scenario> scenario = Scenario::parse(argument);
    if (!scenario) return std::nullopt;
    given.push_back(*scenario);
  }
  return run_command(has_command ? arguments.front() : "", given);
}

}  // namespace
}  // namespace muir::simulation

int main(int argc, char** argv) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  const std::optional<int> status = muir::simulation::run_arguments({argv + 1, argv + argc});
  if (!status) std::fputs(muir::simulation::kUsage, stderr);
  return status.value_or(2);
}
