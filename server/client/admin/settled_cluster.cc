#include "server/client/admin/settled_cluster.h"

#include <algorithm>
#include <set>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/client/admin/broker_troubles.h"
#include "server/client/admin/json_values.h"
#include "server/client/admin/metadata_quorum.h"
#include "server/client/admin/whole_view.h"
#include "server/client/connection/cluster_layout.h"
#include "server/runtime/trouble_kinds.h"
#include "wire/schema/elect_leaders_request.h"
#include "wire/schema/elect_leaders_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;
using Obstacle = OperationResult<std::string>;  // Empty if there is none.

constexpr std::chrono::milliseconds kPollInterval{250};
constexpr std::size_t kElectionsMax = 1000;  // In one request; a controller limits the records of one operation.

Obstacle replicas_behind(const ClusterLayout& layout) {
  std::set<std::int32_t> brokers;
  std::size_t count = 0;
  for (const auto& [name, topic] : layout.topics) {
    for (const auto& [index, partition] : topic.partitions) {
      const auto is_behind = [&layout, &one = partition](std::int32_t replica) {
        return one.is_offline() || !layout.brokers.contains(replica) || !std::ranges::binary_search(one.isr, replica);
      };
      count += std::ranges::any_of(partition.replicas, is_behind) ? 1 : 0;
      std::ranges::copy_if(partition.replicas, std::inserter(brokers, brokers.end()), is_behind);
    }
  }
  if (count == 0) return std::string();
  return fmt::format("partitions with replicas that are not in sync: {}, on the brokers {}", count,
                     fmt::join(brokers, ", "));
}

// Asks for the preferred leader of each partition that has another one.
Obstacle elect_preferred_leaders(ClusterConnection& cluster, const ClusterLayout& layout) {
  wire::ElectLeadersRequest request{.timeout_ms = cluster.broker_timeout_ms()};
  auto& topics = request.topic_partitions.emplace();
  std::size_t count = 0;
  for (const auto& [name, topic] : layout.topics) {
    for (const auto& [index, partition] : topic.partitions) {
      if (partition.replicas.empty() || partition.leader == partition.replicas.front()) continue;
      if (++count > kElectionsMax) continue;
      if (topics.empty() || topics.back().topic != name) topics.push_back({name});
      topics.back().partitions.push_back(index);
    }
  }
  if (count == 0) return std::string();
  const auto response = cluster.call<wire::ElectLeadersResponse>(kAnyBroker, request);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE) return refused(response->error_code, "the election of leaders");
  return fmt::format("partitions without their preferred leader: {}", count);
}

// Compares the time when each voter last had the whole log with the leader's time at the first look.  Offsets would not
// do: an idle log does not grow, so a voter that has stopped has no lag.
class VoterWatch {
 public:
  Obstacle voters_behind(ClusterConnection& cluster) {
    const auto quorum = read_quorum(cluster);
    if (!quorum) return quorum.error();
    const auto& voters = quorum->current_voters;
    if (quorum->leader_epoch != epoch_) {
      epoch_ = quorum->leader_epoch;
      since_ms_ = 0;
      for (const auto& voter : voters) since_ms_ = std::max(since_ms_, voter.last_caught_up_timestamp);
    }
    std::set<std::int32_t> behind;
    for (const auto& voter : voters)
      if (voter.last_caught_up_timestamp < since_ms_) behind.insert(voter.replica_id);
    if (behind.empty()) return std::string();
    return fmt::format("controllers that have not caught up: {}", fmt::join(behind, ", "));
  }

 private:
  std::int32_t epoch_ = -1;  // Each leader has its own clock.
  std::int64_t since_ms_ = 0;
};

std::string blocking_trouble(const json::array& troubles, const std::vector<std::string>& ignored) {
  for (const json::value& trouble : troubles) {
    const auto text = [&trouble](const char* key) { return std::string_view(trouble.at(key).as_string()); };
    if (!trouble.at("blocks_stop").as_bool() || std::ranges::count(ignored, text("kind")) > 0) continue;
    const std::string subject = text("subject").empty() ? "" : fmt::format(" ({})", text("subject"));
    return fmt::format("broker {} has the trouble {}{}, which muir cluster health explains",
                       trouble.at("broker_id").as_int64(), text("kind"), subject);
  }
  return {};
}

// A denial hides no trouble: a broker that has a list sends the kinds to every principal that may describe the quorum.
std::string unknown_troubles(const std::vector<OperationError>& errors, const std::vector<std::string>& ignored) {
  if (std::ranges::count(ignored, std::string_view("unknown")) > 0) return {};
  for (const OperationError& error : errors)
    if (error.code != ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
      return error.to_string() + "; --ignore unknown skips this check";
  return {};
}

Obstacle find_obstacle(ClusterConnection& cluster, VoterWatch& voters, const SettleOptions& options,
                       std::vector<OperationError>& errors) {
  if (auto found = voters.voters_behind(cluster); !found || !found->empty()) return found;
  const auto layout = read_layout(cluster, std::nullopt);
  if (!layout) return layout.error();
  if (auto found = replicas_behind(*layout); !found->empty()) return found;
  std::string trouble = blocking_trouble(read_troubles(cluster, *layout, {}, errors), options.ignored_troubles);
  if (trouble.empty()) trouble = unknown_troubles(errors, options.ignored_troubles);
  if (!trouble.empty()) return trouble;
  if (const auto whole = check_sees_all_topics(cluster); !whole) return whole.error();
  return options.elects_leaders ? elect_preferred_leaders(cluster, *layout) : Obstacle(std::string());
}

bool is_permanent(const OperationError& error) {
  return error.code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED || error.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED ||
         error.code == ErrorCode::UNSUPPORTED_VERSION;
}

}  // namespace

JsonResult wait_until_settled(ClusterConnection& cluster, const SettleOptions& options) {
  for (const std::string_view kind : options.ignored_troubles)
    if (kind != "unknown" && std::ranges::count(trouble_kinds(), kind, &TroubleKind::name) == 0)
      return invalid_argument(fmt::format("There is no trouble '{}'. muir cluster health shows the kinds.", kind));
  const auto began = std::chrono::steady_clock::now();
  VoterWatch voters;
  for (std::string reported;; std::this_thread::sleep_for(kPollInterval)) {
    std::vector<OperationError> errors;
    const Obstacle obstacle = find_obstacle(cluster, voters, options, errors);
    const auto waited = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began);
    const bool is_late = waited >= options.wait_max;
    if (!obstacle && (is_late || is_permanent(obstacle.error()))) return obstacle.error();
    const std::string text = obstacle ? *obstacle : obstacle.error().to_string();
    if (text.empty() || is_late) {
      json::array warnings;
      add_warnings(warnings, errors);
      return json::object{{"is_healthy", text.empty()},
                          {"obstacle", text.empty() ? json::value() : json_text(text)},
                          {"waited_ms", waited.count()},
                          {"warnings", std::move(warnings)}};
    }
    cluster.report_progress("Waiting: " + text);
    if (std::exchange(reported, text) != text && options.on_obstacle) options.on_obstacle(text);
  }
}

}  // namespace muir::server::operations
