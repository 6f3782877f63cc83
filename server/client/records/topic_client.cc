#include "server/client/records/topic_client.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace muir::server {
namespace {

using std::chrono::steady_clock;
using wire::ErrorCode;

constexpr std::chrono::seconds kCreationMax{10};  // Limits the wait for a topic that the request created.
constexpr std::chrono::seconds kElectionMax{60};  // Limits the wait for the first leaders of a new topic.
constexpr std::chrono::seconds kRoutineMax{1};    // A change of leaders is reported only if it takes longer.
constexpr std::size_t kNamedPartitionsMax = 10;

bool is_routine(ErrorCode error) {
  return error == ErrorCode::NOT_LEADER_OR_FOLLOWER || error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION ||
         error == ErrorCode::UNKNOWN_TOPIC_ID || error == ErrorCode::OFFSET_NOT_AVAILABLE;
}

}  // namespace

ClientResult<TopicClient> TopicClient::connect(const std::string& bootstrap_servers, const Dialer& dialer,
                                               std::string topic, bool creates_topic, Deadline deadline) {
  const auto links = std::make_shared<BrokerLinks>(bootstrap_servers, dialer);
  auto client = open(links, std::move(topic), creates_topic, {}, deadline);
  links->close_bootstrap_connection();
  return client;
}

ClientResult<TopicClient> TopicClient::open(std::shared_ptr<BrokerLinks> links, std::string topic, bool creates_topic,
                                            ProblemListener on_problem, Deadline deadline) {
  TopicClient client;
  client.links_ = std::move(links);
  client.topic_ = std::move(topic);
  client.creates_topic_ = creates_topic;
  client.on_problem_ = std::move(on_problem);
  client.deadline_ = deadline;
  const RetryTimer creation(kCreationMax), election(kElectionMax), routine(kRoutineMax);
  for (bool is_reported = false;;) {
    const auto found = client.refresh();
    if (found) return client;
    const ErrorCode code = found.error().code;
    const bool may_appear = code == ErrorCode::LEADER_NOT_AVAILABLE ||
                            (code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION && creates_topic && !creation.is_expired());
    if (!may_appear || !client.may_retry() || !election.back_off()) return found.error();
    if (routine.is_expired() && !std::exchange(is_reported, true)) client.report(found.error().message);
  }
}

ClientResult<> TopicClient::refresh() {
  const auto metadata = links_->describe(topic_, creates_topic_);
  if (!metadata && deadline_ != Deadline::max()) deadline_ = Deadline::min();
  if (!metadata) return metadata.error();
  if (metadata->topics.size() != 1)
    return client_error("Metadata: the response does not describe exactly the requested topic");
  ErrorCode error = metadata->topics.front().error_code;
  if (error == ErrorCode::NONE && metadata->topics.front().partitions.empty()) error = ErrorCode::LEADER_NOT_AVAILABLE;
  if (error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
    return client_error(fmt::format("topic {} does not exist at {}", topic_, links_->last_address()), error);
  if (error != ErrorCode::NONE) return client_error(fmt::format("topic {}: {}", topic_, name(error)), error);
  return set_leaders(*metadata);
}

ClientResult<> TopicClient::set_leaders(const wire::MetadataResponse& metadata) {
  const auto& topic = metadata.topics.front();
  if (topic.partitions.size() < leaders_.size())
    return client_error(fmt::format("topic {} was created again with fewer partitions", topic_));
  std::map<std::int32_t, std::string> addresses;
  for (const auto& broker : metadata.brokers) addresses[broker.node_id] = format_address(broker.host, broker.port);
  topic_id_ = topic.topic_id;
  leaders_.resize(topic.partitions.size());
  for (const auto& partition : topic.partitions) {
    const std::int32_t index = partition.partition_index;
    if (auto checked = check_partition(index); !checked) return checked;
    if (has_problem(index) && leader_id_of(index) != partition.leader_id) problems_[index].next_attempt = {};
    leaders_[static_cast<std::size_t>(index)] = {partition.leader_id, addresses[partition.leader_id]};
  }
  return {};
}

ClientResult<> TopicClient::check_partition(std::int32_t partition) const {
  if (partition >= 0 && partition < partition_count()) return {};
  return client_error(
      fmt::format("topic {} has no partition {}: it has {} partitions", topic_, partition, partition_count()));
}

TopicClient::PartitionsByLeader TopicClient::ready(const std::vector<std::int32_t>& partitions) {
  const Instant now = steady_clock::now();
  PartitionsByLeader found;
  for (const std::int32_t index : partitions) {
    if (has_problem(index) && now < problems_[index].next_attempt) continue;
    if (leader_of(index).empty())
      note_problem(index, ErrorCode::LEADER_NOT_AVAILABLE, now);
    else
      found[leader_of(index)].push_back(index);
  }
  return found;
}

void TopicClient::note_problem(std::int32_t partition, const ClientError& error, Instant began) {
  Problem& problem = problems_.try_emplace(partition, Problem{.since = steady_clock::now()}).first->second;
  problem.error = error;
  problem.next_attempt = next_attempt_after(began);
}

void TopicClient::note_problem(std::int32_t partition, ErrorCode error, Instant began) {
  note_problem(partition, client_error(std::string(name(error)), error), began);
}

std::string TopicClient::describe_problem(const std::string& reason) const {
  std::vector<std::int32_t> named;
  std::size_t count = 0;
  for (const auto& [index, problem] : problems_)
    if (problem.error.message == reason && ++count <= kNamedPartitionsMax) named.push_back(index);
  return fmt::format("partition{} {}{} of topic {}: {}", count > 1 ? "s" : "", fmt::join(named, ", "),
                     count > named.size() ? fmt::format(" and {} more", count - named.size()) : "", topic_, reason);
}

void TopicClient::report_problems() {
  std::set<std::string> reasons;
  for (auto& [index, problem] : problems_) {
    if (problem.reported == problem.error.message) continue;
    if (is_routine(problem.error.code) && steady_clock::now() - problem.since < kRoutineMax) continue;
    problem.reported = problem.error.message;
    reasons.insert(problem.reported);
  }
  for (const std::string& reason : reasons) report(describe_problem(reason));
}

void TopicClient::recover() {
  if (problems_.empty()) return;
  report_problems();
  const Instant began = steady_clock::now();
  if (began < next_refresh_ || !may_retry()) return;
  static_cast<void>(refresh());  // After a failure the partitions keep their problems.
  const bool is_lasting =
      std::ranges::all_of(problems_, [&](const auto& entry) { return began - entry.second.since > kRoutineMax; });
  next_refresh_ = next_attempt_after(began) + (is_lasting ? kRoutineMax : std::chrono::seconds(0));
}

ClientResult<> TopicClient::check_problems(std::chrono::milliseconds limit) const {
  for (const auto& [index, problem] : problems_) {
    const auto waited = std::chrono::floor<std::chrono::milliseconds>(steady_clock::now() - problem.since);
    if (waited < limit && may_retry()) continue;
    return client_error(
        fmt::format("{}; gave up after {} s", describe_problem(problem.error.message), waited.count() / 1000),
        problem.error.code);
  }
  return {};
}

}  // namespace muir::server
