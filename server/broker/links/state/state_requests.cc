#include "server/broker/links/state/state_requests.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/broker/links/state/state_table.h"
#include "server/config/files/config_text.h"
#include "server/runtime/yield_to_loop.h"
#include "wire/base/task_group.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/list_groups_request.h"
#include "wire/schema/list_groups_response.h"
#include "wire/schema/list_transactions_request.h"
#include "wire/schema/list_transactions_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

Task<void> work_on_indexes(std::size_t count, std::size_t& next, const IndexedWork& work, LinkResult<>& outcome) {
  while (next < count && outcome) {
    const auto done = co_await work(next++);
    if (outcome) outcome = done;
  }
}

struct StateLister {
  Task<LinkResult<>> list_groups(NodeId broker) {
    const wire::ListGroupsRequest request;
    const auto received = co_await source.call<wire::ListGroupsResponse>(broker, request);
    if (!received) co_return received.error();
    for (const auto& one : received->message.groups) {
      const std::string type = to_lower(one.group_type.empty() ? "classic" : one.group_type);
      if (names.group(one.group_id) && !add(one.group_id, {broker, type})) co_return state_is_too_large(source);
      if (budget.is_spent(2)) co_await budget.next();
    }
    co_return outcome_of(broker, "groups", received->message.error_code);
  }

  Task<LinkResult<>> list_transactions(NodeId broker) {
    const wire::ListTransactionsRequest request;
    const auto received = co_await source.call<wire::ListTransactionsResponse>(broker, request);
    if (!received) co_return received.error();
    for (const auto& one : received->message.transaction_states) {
      if (names.transactional_id(one.transactional_id) && !add(one.transactional_id, {broker, ""}))
        co_return state_is_too_large(source);
      if (budget.is_spent(2)) co_await budget.next();
    }
    co_return outcome_of(broker, "transactions", received->message.error_code);
  }

  bool add(std::string_view name, const ListedState& listed) {
    if (listing.emplace(name, listed).second) bytes += entry_bytes(name, listed.type);
    return std::cmp_less_equal(bytes, source.settings().state_bytes_max);
  }

  static LinkResult<> outcome_of(NodeId broker, std::string_view what, ErrorCode error) {
    if (error == ErrorCode::NONE) return {};
    return LinkError{
        fmt::format("The broker {} of the source does not list its {}: {}.", broker.value, what, wire::name(error)),
        error == ErrorCode::UNSUPPORTED_VERSION};
  }

  SourceCluster& source;
  const LinkNames& names;
  StateListing listing;
  std::size_t bytes = 0;
  TurnBudget budget;
};

}  // namespace

Task<LinkResult<>> run_for_each_index(std::size_t count, const IndexedWork& work) {
  constexpr std::size_t kWorkersMax = 8;
  LinkResult<> outcome;
  std::size_t next = 0;
  TaskGroup workers;
  for (std::size_t i = 0; i < std::min(count, kWorkersMax); ++i)
    workers.spawn("state of a source", work_on_indexes(count, next, work, outcome));
  co_await workers.close();
  co_return outcome;
}

Task<LinkResult<>> refresh_state_topics(SourceCluster& source) {
  std::vector<std::string> topics(kFollowedTopics.size());
  std::ranges::transform(kFollowedTopics, topics.begin(), topic_name_of);
  return source.refresh(std::move(topics));
}

bool denies_reading(ErrorCode error) {
  return error == ErrorCode::TOPIC_AUTHORIZATION_FAILED || error == ErrorCode::INVALID_TOPIC_EXCEPTION ||
         error == ErrorCode::POLICY_VIOLATION;
}

LinkResult<StateAccess> access_to(const SourceCluster& source, FollowedTopic topic) {
  // Redpanda has a __consumer_offsets, but stores the offsets of transactions in batches that Fetch does not return.
  if (source.cluster_id().starts_with("redpanda.")) return StateAccess::hidden;
  const std::string name = topic_name_of(topic);
  const SourceTopic* const found = source.layout().topic(name);
  if (found == nullptr || found->error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) return StateAccess::absent;
  if (denies_reading(found->error)) return StateAccess::hidden;
  if (found->error != ErrorCode::NONE || found->partitions.empty())
    return LinkError{
        fmt::format("The source does not describe the partitions of {}: {}.", name, wire::name(found->error))};
  const bool is_usable = found->is_internal && std::ssize(found->partitions) <= StateTable::kPartitionsMax;
  return is_usable ? StateAccess::visible : StateAccess::hidden;
}

bool shows_offsets_of_transactions(const SourceCluster& source) {
  const auto offsets = access_to(source, FollowedTopic::groups);
  const auto states = access_to(source, FollowedTopic::transactions);
  return offsets && *offsets == StateAccess::visible && (!states || *states != StateAccess::absent);
}

Task<LinkResult<Received<wire::FetchResponse>>> fetch_state(SourceCluster& source, NodeId leader, FollowedTopic topic,
                                                            const std::map<std::int32_t, std::int64_t>& offsets) {
  constexpr std::int32_t kPartitionBytes = 1 << 20;
  const std::optional<std::int16_t> last_version_with_names = 12;
  const std::string name = topic_name_of(topic);
  wire::FetchRequest request;
  request.max_bytes = 4 * kPartitionBytes;
  request.topics.emplace_back().topic = name;
  for (const auto& [index, offset] : offsets) {
    const SourcePartition* const known = source.layout().partition(name, index);
    request.topics.back().partitions.push_back({.partition = index,
                                                .current_leader_epoch = known == nullptr ? -1 : known->leader_epoch,
                                                .fetch_offset = offset,
                                                .partition_max_bytes = kPartitionBytes});
  }
  co_return co_await source.call<wire::FetchResponse>(leader, request, last_version_with_names);
}

Task<LinkResult<StateListing>> list_state(SourceCluster& source, const LinkNames& names, FollowedTopic topic) {
  std::vector<NodeId> brokers;
  brokers.reserve(source.layout().brokers.size());
  for (const auto& [id, address] : source.layout().brokers) brokers.push_back(id);
  StateLister lister{source, names};
  const IndexedWork list = [&](std::size_t i) {
    return topic == FollowedTopic::transactions ? lister.list_transactions(brokers[i]) : lister.list_groups(brokers[i]);
  };
  const auto listed = co_await run_for_each_index(brokers.size(), list);
  if (!listed) co_return listed.error();
  co_return std::move(lister.listing);
}

LinkError state_is_too_large(const SourceCluster& source) {
  return {fmt::format(
      "The groups and transactions of the source need more than max.state.bytes={}. Raise it, or set groups.exclude.",
      source.settings().state_bytes_max)};
}

}  // namespace muir::server
