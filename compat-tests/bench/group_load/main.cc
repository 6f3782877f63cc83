// The load of `./dev bench groups` (docs/internals/benchmarks.md): the members of one group on one thread, against one
// broker. Creates the topic if necessary, runs one scenario, and prints its figures as one JSON object.
#include <chrono>
#include <ctime>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "compat-tests/bench/group_load/group_protocols.h"
#include "compat-tests/bench/group_load/member_pool.h"
#include "server/cli/bench/cpu_usage.h"
#include "wire/schema/find_coordinator_request.h"
#include "wire/schema/find_coordinator_response.h"
#include "wire/schema/offset_fetch_request.h"
#include "wire/schema/offset_fetch_response.h"

namespace muir::compat {
namespace {

using server::BrokerClient;
using server::client_error;
using server::ClientResult;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;
using wire::ErrorCode;

// The defaults of Apache Kafka.
constexpr milliseconds kSessionTimeout{45'000};
constexpr milliseconds kAssignmentInterval{1'000};
constexpr milliseconds kAssignmentMargin{50};  // Kafka counts the interval from the end of its assignor's run.
constexpr std::chrono::seconds kCoordinatorTimeout{60};
constexpr milliseconds kCommitWarmUp{300};
constexpr int kStableIntervals = 3;

struct Options {
  std::string scenario;
  std::string address;
  std::string topic;
  std::int32_t partitions = 0;
  std::string group;
  bool is_classic = false;
  std::int32_t members = 0;
  milliseconds duration{0};  // Its meaning depends on the scenario.
  std::string cpu_of;        // A file for read_cpu_usage().
};

Instant now() { return system_clock().now(); }
double seconds(nanoseconds time) { return std::chrono::duration<double>(time).count(); }

// Returns the committed offset of each partition.  Retries until the broker has created and loaded the coordinator.
ClientResult<std::map<std::int32_t, std::int64_t>> committed_offsets(BrokerClient& client, std::string_view group) {
  const wire::FindCoordinatorRequest find{.coordinator_keys = {group}};
  wire::OffsetFetchRequest fetch;
  fetch.groups.push_back({.group_id = group, .topics = std::nullopt});
  for (const Instant deadline = now() + kCoordinatorTimeout;; std::this_thread::sleep_for(milliseconds(20))) {
    const auto found = client.call<wire::FindCoordinatorResponse>(find);
    if (!found) return found.error();
    const auto response = client.call<wire::OffsetFetchResponse>(fetch);
    if (!response) return response.error();
    const ErrorCode error = response->groups.size() == 1 ? response->groups[0].error_code : ErrorCode::CORRUPT_MESSAGE;
    if (error != ErrorCode::NONE && now() < deadline) continue;
    if (error != ErrorCode::NONE) return client_error(fmt::format("OffsetFetch: {}", name(error)));
    std::map<std::int32_t, std::int64_t> offsets;
    for (const auto& topic : response->groups[0].topics) {
      for (const auto& partition : topic.partitions) offsets[partition.partition_index] = partition.committed_offset;
    }
    return offsets;
  }
}

// One run.  `options`, `client` and `group` outlive it.
class Scenarios {
 public:
  Scenarios(const Options& options, BrokerClient& client, const TargetGroup& group)
      : options_(options), client_(client), pool_(group.topic.partitions.size()) {
    const auto make = options.is_classic ? make_classic_member : make_consumer_member;
    for (std::int32_t i = 0; i < options.members; ++i) pool_.add(options.address, make(group));
  }

  // Returns the figures as JSON.
  ClientResult<std::string> run() {
    const std::map<std::string_view, void (Scenarios::*)()> all = {{"warm-up", &Scenarios::warm_up},
                                                                   {"rebalances", &Scenarios::rebalances},
                                                                   {"stable", &Scenarios::stable},
                                                                   {"commits", &Scenarios::commits}};
    const auto found = all.find(options_.scenario);
    pool_.expect(found != all.end(), "no such scenario: " + options_.scenario);
    if (pool_.status()) (this->*found->second)();
    if (!pool_.status()) return pool_.status().error();
    return fmt::format(R"({{{}"removals":{}}})", figures_, pool_.removals());
  }

 private:
  struct Sample {
    Instant at;
    nanoseconds broker_cpu{0};
    std::clock_t own_cpu = 0;
    std::int64_t responses = 0;
  };

  // All members join and leave, again and again for `duration`.  The group must have no assignment interval.
  void warm_up() {
    for (const Instant until = now() + options_.duration; pool_.status() && now() < until;) {
      pool_.settle();
      pool_.run_round(&GroupMember::leave);
    }
  }

  // All members join, one leaves, and one crashes.  `duration` is the session timeout of the group.
  void rebalances() {
    const Sample first = sample();
    report("join_seconds", seconds(join()));
    await_assignment_interval();
    pool_.run_round(&GroupMember::heartbeat);  // Keeps the sessions alive.
    const Instant left_at = now();
    act_last_time(&GroupMember::leave);
    pool_.settle();
    report("leave_seconds", seconds(now() - left_at));
    act_last_time(&GroupMember::heartbeat);
    const Instant expires_at = now() + options_.duration;
    pool_.serve_until(expires_at - options_.duration / 2);
    pool_.run_round(&GroupMember::heartbeat);
    pool_.serve_until(expires_at);
    pool_.settle();
    report("crash_seconds", seconds(now() - expires_at));
    report("work", work_since(first));
    pool_.run_round(&GroupMember::leave);
  }

  // All members join.  Then each sends one heartbeat in each interval of `duration`, and no assignment may change.
  void stable() {
    report("join_seconds", seconds(join()));
    // Members without a partition cannot tell whether the assignor has seen them.
    std::int32_t epoch = 0;
    while (pool_.status() && std::exchange(epoch, pool_.member(0).epoch()) != pool_.member(0).epoch()) {
      await_assignment_interval();
      pool_.settle();
    }
    for (int interval = 0; interval < kStableIntervals; ++interval) {
      const Sample first = sample();
      for (std::size_t i = 0; i < pool_.size(); ++i) {
        pool_.serve_until(first.at + nanoseconds(options_.duration) * static_cast<std::int64_t>(i) / options_.members);
        pool_.start(i, &GroupMember::heartbeat);
      }
      pool_.await_responses();
      report(fmt::format("interval_{}", interval), work_since(first));
      pool_.expect(pool_.is_stable() && pool_.member(0).epoch() == epoch, "the group did not stay stable");
    }
  }

  // All members commit in a closed loop for `duration`.
  void commits() {
    join();
    for (std::size_t i = 0; i < pool_.size(); ++i) pool_.start(i, &GroupMember::begin_commits);
    pool_.serve_until(now() + kCommitWarmUp);
    const Sample first = sample();
    pool_.serve_until(first.at + options_.duration);
    report("work", work_since(first));
    pool_.drain();
    verify_offsets();
    pool_.run_round(&GroupMember::leave);
  }

  void verify_offsets() {
    std::map<std::int32_t, std::int64_t> wanted;
    for (std::size_t i = 0; i < pool_.size(); ++i) {
      for (const std::int32_t partition : pool_.member(i).partitions()) wanted[partition] = pool_.member(i).commits();
    }
    const auto offsets = committed_offsets(client_, options_.group);
    pool_.expect(offsets && *offsets == wanted, "OffsetFetch does not return the last commit of each partition");
  }

  // Returns the time to a stable assignment, without the assignment interval.
  nanoseconds join() {
    const Instant began_at = now();
    if (!options_.is_classic) pool_.run_round(&GroupMember::heartbeat);
    const Instant joined_at = now();
    await_assignment_interval();
    const nanoseconds waited = now() - joined_at;
    pool_.settle();
    return now() - began_at - waited;
  }

  void await_assignment_interval() {
    if (!options_.is_classic) pool_.serve_until(now() + kAssignmentInterval + kAssignmentMargin);
  }

  // The last member sends one more request, and closes its connection.
  void act_last_time(MemberPool::Action action) {
    pool_.start(pool_.size() - 1, action);
    pool_.await_responses();
    pool_.remove_last();
  }

  Sample sample() {
    const auto broker_cpu = server::read_cpu_usage(options_.cpu_of);
    pool_.expect(static_cast<bool>(broker_cpu), "failed to read " + options_.cpu_of);
    return {now(), broker_cpu ? *broker_cpu : nanoseconds(0), std::clock(), pool_.responses()};
  }

  std::string work_since(const Sample& first) {
    const Sample last = sample();
    return fmt::format(R"({{"elapsed_seconds":{},"broker_cpu_seconds":{},"driver_cpu_seconds":{},"requests":{}}})",
                       seconds(last.at - first.at), seconds(last.broker_cpu - first.broker_cpu),
                       static_cast<double>(last.own_cpu - first.own_cpu) / CLOCKS_PER_SEC,
                       last.responses - first.responses);
  }

  template <class Value>
  void report(std::string_view figure, const Value& value) {
    figures_ += fmt::format(R"("{}":{},)", figure, value);
  }

  const Options& options_;
  BrokerClient& client_;
  MemberPool pool_;
  std::string figures_;
};

ClientResult<std::string> measure(const Options& options) {
  if (options.members < 3) return client_error("a scenario needs at least 3 members");
  const auto allowed = server::allow_descriptors(static_cast<std::size_t>(options.members));
  if (!allowed) return allowed.error();
  auto client = BrokerClient::connect(options.address);
  if (!client) return client.error();
  const auto topic = server::prepare_topic(*client, {.topic = options.topic, .create_partitions = options.partitions});
  if (!topic) return topic.error();
  const auto offsets = committed_offsets(*client, options.group);
  if (!offsets) return offsets.error();
  const milliseconds session_timeout = options.scenario == "rebalances" ? options.duration : kSessionTimeout;
  const TargetGroup group{options.group, *topic, client->versions(),
                          static_cast<std::int32_t>(session_timeout.count())};
  return Scenarios(options, *client, group).run();
}

}  // namespace
}  // namespace muir::compat

int main(int argc, char** argv) {
  if (argc != 10) {
    fmt::print(stderr,
               "usage: group_load warm-up|rebalances|stable|commits HOST:PORT TOPIC PARTITIONS GROUP classic|consumer "
               "MEMBERS DURATION_MS CPU_FILE\n");
    return 2;
  }
  const auto report = muir::compat::measure({.scenario = argv[1],
                                             .address = argv[2],
                                             .topic = argv[3],
                                             .partitions = std::stoi(argv[4]),
                                             .group = argv[5],
                                             .is_classic = std::string_view(argv[6]) == "classic",
                                             .members = std::stoi(argv[7]),
                                             .duration = std::chrono::milliseconds(std::stoi(argv[8])),
                                             .cpu_of = argv[9]});
  fmt::print(report ? stdout : stderr, "{}\n", report ? *report : report.error().message);
  return report ? 0 : 1;
}
