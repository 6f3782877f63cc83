#include "server/client/balancer/throttles.h"

#include <algorithm>
#include <charconv>
#include <deque>

#include <fmt/format.h>

#include "server/client/admin/configs.h"
#include "server/config/files/config_text.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"

namespace muir::server::balancer {
namespace {

using operations::kAnyBroker;
using operations::refused;
using wire::ErrorCode;
using ResourceType = operations::ConfigResource::Type;

constexpr std::string_view kLeaderReplicas = "leader.replication.throttled.replicas";
constexpr std::string_view kFollowerReplicas = "follower.replication.throttled.replicas";
constexpr std::string_view kLeaderRate = "leader.replication.throttled.rate";
constexpr std::string_view kFollowerRate = "follower.replication.throttled.rate";

// The mark of the entry P:B is a second entry, for the partition kMarkOffset + P, which no topic has.
constexpr std::int32_t kMarkOffset = 1'000'000'000;
constexpr std::string_view kRateMark = "000";  // The rate begins with it.

constexpr std::size_t kTopicsPerRequest = 500;
constexpr std::int8_t kDynamicBrokerSource = 2;
constexpr std::int8_t kDefaultSource = 5;

enum class Operation : std::int8_t { remove_key = 1, append = 2, subtract = 3 };

using Entries = std::vector<std::string>;
using ListKey = std::pair<std::string, std::string_view>;  // A topic, and one of the two keys.
struct ListChange {
  Operation operation = Operation::append;
  Entries entries;
};

bool has_entry(const Entries& entries, const std::string& entry) {
  return std::ranges::find(entries, entry) != entries.end();
}

std::string marked_rate(std::int64_t bytes_per_second) { return fmt::format("{}{}", kRateMark, bytes_per_second); }

std::string entry_of(std::int32_t partition, BrokerId broker) { return fmt::format("{}:{}", partition, broker); }

// Returns the partition and the entry that `entry` marks, or nothing if it is no mark.
std::optional<std::pair<std::int32_t, std::string>> marked_by(std::string_view entry) {
  std::int32_t number = 0;
  const auto [rest, error] = std::from_chars(entry.data(), entry.data() + entry.size(), number);
  if (error != std::errc{} || number < kMarkOffset) return std::nullopt;
  return std::pair(number - kMarkOffset,
                   std::to_string(number - kMarkOffset).append(rest, entry.data() + entry.size()));
}

// The lists of a deleted topic are empty.  Omits topics whose configuration may not be read: the balancer has not
// changed them.
OperationResult<std::map<ListKey, Entries>> read_lists(ClusterConnection& cluster,
                                                       const std::set<std::string>& topics) {
  std::map<ListKey, Entries> lists;
  for (auto next = topics.begin(); next != topics.end();) {
    wire::DescribeConfigsRequest request;
    for (; next != topics.end() && request.resources.size() < kTopicsPerRequest; ++next)
      request.resources.push_back({static_cast<std::int8_t>(ResourceType::topic), *next,
                                   std::vector<std::string_view>{kLeaderReplicas, kFollowerReplicas}});
    const auto response = cluster.call<wire::DescribeConfigsResponse>(kAnyBroker, request);
    if (!response) return response.error();
    for (const auto& topic : response->results) {
      for (const std::string_view key : {kLeaderReplicas, kFollowerReplicas}) {
        const ListKey list{topic.resource_name, key};
        if (topic.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) lists[list] = {};
        for (const auto& config : topic.configs)
          if (config.name == key) lists[list] = split_list(config.value.value_or(""));
      }
    }
  }
  return lists;
}

OperationResult<> change_lists(ClusterConnection& cluster, const std::map<ListKey, ListChange>& changes) {
  if (changes.empty()) return {};
  wire::IncrementalAlterConfigsRequest request;
  std::deque<std::string> values;
  for (const auto& [list, change] : changes) {
    if (request.resources.empty() || request.resources.back().resource_name != list.first)
      request.resources.push_back({static_cast<std::int8_t>(ResourceType::topic), list.first});
    auto& config = request.resources.back().configs.emplace_back();
    config = {list.second, static_cast<std::int8_t>(change.operation), std::nullopt};
    if (change.operation != Operation::remove_key) config.value = values.emplace_back(join(change.entries, ","));
  }
  const auto response = cluster.call<wire::IncrementalAlterConfigsResponse>(kAnyBroker, request);
  if (!response) return response.error();
  for (const auto& topic : response->responses) {
    if (topic.error_code != ErrorCode::NONE && topic.error_code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
      return refused(topic.error_code, fmt::format("the throttles of {}", topic.resource_name), topic.error_message);
  }
  return {};
}

// Who has set the rate of a broker.  Old versions of Apache Kafka hide the value.
enum class Author : std::uint8_t { nobody, balancer, other, hidden };

OperationResult<std::map<std::string, Author>> read_rates(ClusterConnection& cluster, BrokerId id,
                                                          const std::string& address) {
  const std::string name = std::to_string(id);
  wire::DescribeConfigsRequest request;
  request.resources.push_back({static_cast<std::int8_t>(ResourceType::broker), name,
                               std::vector<std::string_view>{kLeaderRate, kFollowerRate}});
  const auto response = cluster.call<wire::DescribeConfigsResponse>(address, request);
  if (!response) return response.error();
  std::map<std::string, Author> authors{{std::string(kLeaderRate), Author::nobody},
                                        {std::string(kFollowerRate), Author::nobody}};
  for (const auto& broker : response->results) {
    if (broker.error_code != ErrorCode::NONE)
      return refused(broker.error_code, "the configuration of broker " + name, broker.error_message);
    for (const auto& config : broker.configs) {
      const auto author = authors.find(std::string(config.name));
      if (author == authors.end() || config.config_source == kDefaultSource) continue;
      author->second = Author::other;
      if (config.config_source != kDynamicBrokerSource) continue;
      if (!config.value) author->second = Author::hidden;
      if (config.value && config.value->starts_with(kRateMark)) author->second = Author::balancer;
    }
  }
  return authors;
}

OperationResult<> change_rates(ClusterConnection& cluster, BrokerId id, const operations::ConfigChanges& changes) {
  if (changes.empty()) return {};
  const auto changed = operations::alter_configs(cluster, {ResourceType::broker, std::to_string(id)}, changes);
  return changed ? OperationResult<>() : changed.error();
}

}  // namespace

OperationResult<std::set<BrokerId>> Throttles::set(std::span<const Move> moves, const operations::ClusterLayout& layout,
                                                   std::int64_t bytes_per_second) {
  if (const auto listed = set_replicas(moves); !listed) return listed.error();
  std::set<BrokerId> involved;
  for (const Move& move : moves) {
    if (move.added().empty()) continue;
    involved.insert(move.from.begin(), move.from.end());
    involved.insert(move.to.begin(), move.to.end());
  }
  std::set<BrokerId> with_other_rate;
  for (const auto& [id, address] : layout.brokers) {
    if (!involved.contains(id)) continue;
    const auto authors = read_rates(cluster_, id, address);
    if (!authors) return authors.error();
    operations::ConfigChanges changes;
    for (const auto& [key, author] : *authors) {
      if (author == Author::other || (author == Author::hidden && !own_rates_.contains({id, key}))) {
        with_other_rate.insert(id);
      } else {
        changes[key] = marked_rate(bytes_per_second);
        own_rates_.emplace(id, key);
      }
    }
    if (const auto changed = change_rates(cluster_, id, changes); !changed) return changed.error();
  }
  return with_other_rate;
}

OperationResult<> Throttles::set_replicas(std::span<const Move> moves) {
  std::set<std::string> topics;
  for (const Move& move : moves)
    if (!move.added().empty()) topics.insert(move.partition.first);
  const auto lists = read_lists(cluster_, topics);
  if (!lists) return lists.error();
  for (const std::string& topic : topics) {
    if (!lists->contains({topic, kLeaderReplicas}) || !lists->contains({topic, kFollowerReplicas}))
      return refused(ErrorCode::TOPIC_AUTHORIZATION_FAILED, "",
                     fmt::format("The configuration of {} may not be read.", topic));
  }
  std::map<ListKey, ListChange> changes;
  const auto add = [&](const PartitionKey& partition, std::string_view key, const std::vector<BrokerId>& brokers) {
    const Entries& present = lists->at({partition.first, key});
    for (const BrokerId id : brokers) {
      const std::string entry = entry_of(partition.second, id);
      const std::string mark = entry_of(kMarkOffset + partition.second % kMarkOffset, id);
      if (has_entry(present, "*") || (has_entry(present, entry) && !has_entry(present, mark))) continue;
      Entries& entries = changes[{partition.first, key}].entries;
      entries.insert(entries.end(), {entry, mark});
    }
  };
  for (const Move& move : moves) {
    if (move.added().empty()) continue;
    add(move.partition, kLeaderReplicas, move.from);  // Each of them may become the leader.
    add(move.partition, kFollowerReplicas, move.added());
  }
  return change_lists(cluster_, changes);
}

OperationResult<std::set<PartitionKey>> Throttles::remove_replicas(const std::set<std::string>& topics) {
  const auto lists = read_lists(cluster_, topics);
  if (!lists) return lists.error();
  const auto running = read_reassignments(cluster_);
  if (!running) return running.error();
  std::set<PartitionKey> kept;
  std::map<ListKey, ListChange> changes;
  for (const auto& [list, entries] : *lists) {
    Entries removed;
    for (const std::string& entry : entries) {
      const auto marked = marked_by(entry);
      if (marked && running->contains({list.first, marked->first}))
        kept.emplace(list.first, marked->first);
      else if (marked)
        removed.insert(removed.end(), {marked->second, entry});
    }
    if (removed.empty()) continue;
    const bool is_all =
        std::ranges::all_of(entries, [&](const std::string& entry) { return has_entry(removed, entry); });
    changes[list] = {is_all ? Operation::remove_key : Operation::subtract, std::move(removed)};
  }
  if (const auto changed = change_lists(cluster_, changes); !changed) return changed.error();
  return kept;
}

OperationResult<> Throttles::replace_rates(std::optional<std::int64_t> bytes_per_second) {
  const auto layout = operations::read_layout(cluster_, std::vector<std::string>());
  if (!layout) return layout.error();
  OperationResult<> outcome;  // A broker that fails does not keep the others throttled.
  for (const auto& [id, address] : layout->brokers) {
    const auto authors = read_rates(cluster_, id, address);
    if (!authors) {
      outcome = authors.error();
      continue;
    }
    operations::ConfigChanges changes;
    for (const auto& [key, author] : *authors)
      if (author == Author::balancer || (author != Author::other && own_rates_.contains({id, key})))
        changes[key] = bytes_per_second ? std::optional(marked_rate(*bytes_per_second)) : std::nullopt;
    if (const auto changed = change_rates(cluster_, id, changes); !changed) outcome = changed;
  }
  if (outcome && !bytes_per_second) own_rates_.clear();
  return outcome;
}

}  // namespace muir::server::balancer
