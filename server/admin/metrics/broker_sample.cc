#include "server/admin/metrics/broker_sample.h"

#include <algorithm>
#include <set>
#include <unordered_set>

#include "server/admin/metrics/machine_walk.h"
#include "server/admin/metrics/tenant_view.h"
#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_partitions.h"
#include "server/broker/share/share_services.h"
#include "server/coordinator/consumer_group/consumer_groups.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/coordinator/host/share_coordinator.h"
#include "server/coordinator/streams_group/streams_groups.h"
#include "server/replica/partitions/future_replica.h"
#include "server/replica/replica_manager.h"
#include "server/transport/node_clients.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kLeaderPatience{1};
constexpr std::chrono::seconds kAllLeadersPatience{3};
constexpr std::chrono::minutes kLateTransactionPadding{5};  // As in Kafka.
constexpr std::int64_t kLatestOffset = -1, kEarliestOffset = -2;

bool has_transaction_before(const storage::Log& log, std::int64_t wall_ms) {
  if (!log.producers().first_unstable_offset()) return false;
  return std::ranges::any_of(log.producers().producers(), [wall_ms](const auto& entry) {
    return entry.second.current_txn_first_offset && entry.second.last_timestamp < wall_ms;
  });
}

PartitionSample sample_of(const Partition& partition, NodeId self, std::int64_t late_before_ms) {
  const storage::PartitionState& state = partition.state();
  const storage::PartitionRegistration& registration = state.registration();
  const storage::Log& log = partition.log();
  const auto& future = partition.mover().future();
  return {.topic_id = partition.id().key.topic_id,
          .topic = partition.id().topic.name,
          .partition = partition.id().key.partition,
          .shard = static_cast<std::size_t>(Shard::current()->id().value),
          .leader = state.leader(),
          .is_leader = state.is_leader(),
          .is_in_sync = std::ranges::count(registration.isr, self) > 0,
          .is_reassigning = !registration.adding_replicas.empty() || !registration.removing_replicas.empty(),
          .has_late_transaction = has_transaction_before(log, late_before_ms),
          // Replicas that a reassignment adds are not missing.
          .replicas = std::ssize(registration.replicas) - std::ssize(registration.adding_replicas),
          .in_sync = std::ssize(state.isr().committed()),
          .log_start = log.log_start_offset(),
          .log_end = log.log_end_offset(),
          .high_watermark = state.high_watermark(),
          .last_stable = log.last_stable_offset(),
          .move_lag = future && !future->is_finished() ? log.log_end_offset() - future->log().log_end_offset() : 0,
          .size_bytes = log.size_bytes(),
          .retention_bytes = log.config().retention_bytes,
          .segments = log.segment_count(),
          .producers = log.producers().producers().size(),
          .index_memory_bytes = log.index_memory_bytes()};
}

std::int64_t late_transactions_before_ms(const Services& services) {
  return services.clock.wall_ms() - (services.config.transaction_max_timeout_ms + kLateTransactionPadding).count();
}

Task<void> sample_partitions(const Services& services, std::size_t shard, std::vector<PartitionSample>& samples) {
  const std::int64_t late_before_ms = late_transactions_before_ms(services);
  const auto partitions = services.get<BrokerServices>().replicas.on(shard).all();
  TurnBudget budget;
  for (const auto& partition : partitions) {
    if (budget.is_spent(1)) co_await budget.next();
    if (!partition->is_stopped()) samples.push_back(sample_of(*partition, services.config.node_id, late_before_ms));
  }
}

Task<void> sample_partitions_of(const Services& services, std::size_t shard,
                                const std::vector<const TopicImage*>& topics, std::vector<PartitionSample>& samples) {
  const std::int64_t late_before_ms = late_transactions_before_ms(services);
  const ShardReplicas& replicas = services.get<BrokerServices>().replicas.on(shard);
  TurnBudget budget;
  for (const TopicImage* const topic : topics) {
    for (const auto& entry : topic->partitions) {
      if (budget.is_spent(1)) co_await budget.next();
      const auto partition = replicas.get({topic->id, entry.first});
      if (partition && !(*partition)->is_stopped())
        samples.push_back(sample_of(**partition, services.config.node_id, late_before_ms));
    }
  }
}

Task<void> add_min_isr(const Services& services, const MetadataImage& image, std::vector<PartitionSample>& partitions) {
  std::map<Uuid, std::int64_t> by_topic;
  TurnBudget budget;
  for (PartitionSample& partition : partitions) {
    if (budget.is_spent(1)) co_await budget.next();
    const auto [known, is_new] = by_topic.try_emplace(partition.topic_id);
    if (is_new) {
      known->second = services.get<BrokerServices>()
                          .replica_manager.topic_config(image, StoredTopicView(partition.topic))
                          .min_insync_replicas;
    }
    partition.in_sync_min = std::min(known->second, partition.replicas);
  }
}

// Returns the partitions that the metadata assigns to this broker, and that it has not open.
std::vector<PartitionKey> find_missing(const MetadataImage& image, NodeId self, const BrokerSample& sample) {
  std::unordered_set<PartitionKey> hosted;
  for (const PartitionSample& partition : sample.partitions) hosted.insert({partition.topic_id, partition.partition});
  std::vector<PartitionKey> missing;
  for (const auto& [topic_id, topic] : image.topics.by_id()) {
    for (const auto& [index, partition] : topic->partitions) {
      if (std::ranges::count(partition->replicas, self) > 0 && !hosted.contains({topic_id, index}))
        missing.push_back({topic_id, index});
    }
  }
  return missing;
}

// The others are just being created or deleted.
Task<void> count_offline(HostedReplicas& replicas, const std::vector<PartitionKey>& missing, std::size_t& count) {
  for (const PartitionKey& key : missing) {
    if (&replicas.home_of(key) != Shard::current()) continue;
    if (replicas.at_home_of(key).get(key).error() == ReplicaErrc::kafka_storage_error) ++count;
  }
  co_return;
}

std::size_t members_of(const ClassicGroup& group) { return group.members().size(); }
std::size_t members_of(const consumer::ConsumerGroup& group) { return group.members().size(); }
std::size_t members_of(const streams::Group& group) { return group.members.all().size(); }

using SubscribedNames = std::vector<std::string_view>;

SubscribedNames subscriptions_of(const ClassicGroup& group) {
  const auto& topics = group.subscribed_topics();
  return topics ? SubscribedNames(topics->begin(), topics->end()) : SubscribedNames();
}

SubscribedNames subscriptions_of(const consumer::ConsumerGroup& group) {
  SubscribedNames names;
  for (const auto& [name, count] : group.topics()) names.emplace_back(name);
  return names;
}

SubscribedNames subscriptions_of(const streams::Group& group) {
  if (group.topology == nullptr) return {};
  SubscribedNames names = group.topology->required_topics();
  std::erase_if(names, [&group](std::string_view name) { return group.topology->reader_of(name) == nullptr; });
  return names;
}

// Copies the groups of one partition of the coordinator after another.
class GroupSampler {
 public:
  GroupSampler(BrokerSample& sample, const TenantView* view) : sample_(sample), view_(view) {}

  Task<void> add(StateMachinePartition& hosted) {
    if (sample_.lacks_groups) co_return;
    const auto& machine = static_cast<const GroupMachine&>(hosted.machine());
    const auto copy_members = [this](const auto& entry) {
      if (!shows_group(entry.first) || !has_room(1, entry.first.size())) return std::size_t{0};
      const std::size_t members = sample_.groups[entry.first].members = members_of(entry.second);
      return members == 0 ? 0 : add_topics(entry.first, subscriptions_of(entry.second));
    };
    const auto copy_offsets = [this](const OffsetTable::Groups::value_type& entry) {
      return shows_group(entry.first) ? add_offsets(entry.first, entry.second) : 0;
    };
    MachineWalk walk(hosted, view_ == nullptr ? std::string_view() : std::string_view(view_->tenant.prefix()));
    co_await walk.over(machine.groups().all(), copy_members);
    co_await walk.over(machine.kind<consumer::ConsumerGroups>().all(), copy_members);
    co_await walk.over(machine.kind<streams::StreamsGroups>().all(), copy_members);
    co_await walk.over(machine.offsets().stable().groups(), copy_offsets);
  }

  Task<void> add_share_states(StateMachinePartition& hosted, const MetadataImage& image) {
    if (!hosted.is_active()) co_return;
    const auto& entries = static_cast<const ShareStateMachine&>(hosted.machine()).entries();
    const std::string prefix = view_ == nullptr ? "" : view_->tenant.prefix();
    TurnBudget budget;
    for (auto at = entries.lower_bound({prefix, Uuid(), 0});
         at != entries.end() && at->first.group_id.starts_with(prefix);) {
      const SharePartitionKey key = at->first;
      const ShareState& state = at->second.stored.state;
      const TopicImage* const topic = image.topics.find(key.topic_id);
      if (topic != nullptr && state.start_offset >= 0 && shows_group(key.group_id) &&
          (view_ == nullptr || view_->shows_topic(topic->name.name)) &&
          has_room(2, key.group_id.size() + topic->name.name.size())) {
        sample_.share_partitions.push_back({key.group_id,
                                            {topic->name.name, key.partition},
                                            state.start_offset,
                                            std::max(state.delivery_complete_count, 0)});
      }
      if (budget.is_spent(1)) co_await budget.next();
      if (!hosted.is_active()) break;
      at = entries.upper_bound(key);
    }
  }

 private:
  bool shows_group(std::string_view id) const {
    return view_ == nullptr || (!sample_.lacks_groups && view_->shows_group(id));
  }

  bool has_room(std::size_t series, std::size_t label_bytes) {
    constexpr std::size_t kLineBytes = 64;
    bytes_ += series * (kLineBytes + label_bytes);
    sample_.lacks_groups = view_ != nullptr && bytes_ > TenantView::kGroupBytesMax;
    return !sample_.lacks_groups;
  }

  // Returns how many it has visited.
  std::size_t add_topics(const std::string& group_id, const SubscribedNames& topics) {
    GroupSample& group = sample_.groups[group_id];
    for (const std::string_view topic : topics) {
      if (view_ != nullptr && !view_->shows_topic(topic)) continue;
      if (!has_room(1, group_id.size() + topic.size())) break;
      group.offsets.try_emplace(std::string(topic));
    }
    return topics.size();
  }

  // Returns how many it has copied.
  std::size_t add_offsets(const std::string& group_id, const OffsetTable::Topics& topics) {
    GroupSample& group = sample_.groups[group_id];
    std::size_t count = 0;
    for (const auto& [topic, partitions] : topics) {
      if (view_ != nullptr && !view_->shows_topic(topic)) continue;
      if (!has_room(partitions.size(), group_id.size() + topic.size())) break;
      auto& offsets = group.offsets[topic];
      offsets.clear();
      offsets.reserve(partitions.size());
      for (const auto& [partition, committed] : partitions) offsets.emplace_back(partition, committed.offset);
      count += partitions.size();
    }
    return count;
  }

  BrokerSample& sample_;
  const TenantView* const view_;  // Null for the operator.
  std::size_t bytes_ = 0;
};

// Takes the ranges that this broker knows.  Returns the other partitions.
std::vector<TopicAndPartition> find_unknown_ranges(const MetadataImage& image, BrokerSample& sample) {
  const auto add_topic = [&](const std::string& name) {
    if (const TopicImage* const topic = image.topics.find(StoredTopicView(name)))
      sample.ranges[name].partition_count = topic->partitions.size();
  };
  for (const auto& [group_id, group] : sample.groups)
    for (const auto& [name, offsets] : group.offsets) add_topic(name);
  for (const SharePartitionSample& share : sample.share_partitions) add_topic(share.partition.first);
  for (const PartitionSample& partition : sample.partitions) {
    const auto ranges = sample.ranges.find(partition.topic);
    if (partition.is_in_sync && ranges != sample.ranges.end())
      ranges->second.known[partition.partition.value] = {partition.log_start.value, partition.high_watermark.value};
  }
  std::vector<TopicAndPartition> unknown;
  for (const auto& [name, ranges] : sample.ranges) {
    for (const auto& [index, partition] : image.topics.find(StoredTopicView(name))->partitions)
      if (!ranges.known.contains(index.value)) unknown.emplace_back(name, index.value);
  }
  return unknown;
}

using ListedOffsets = std::map<TopicAndPartition, std::int64_t>;

Task<ListedOffsets> ask_for_offsets(NodeClient& leader, const std::set<TopicAndPartition>& wanted,
                                    std::int64_t timestamp) {
  wire::ListOffsetsRequest request;
  request.replica_id = -1;  // As a consumer, who gets the high watermark.
  for (const auto& [topic, index] : wanted) {
    if (request.topics.empty() || request.topics.back().name != topic) request.topics.emplace_back().name = topic;
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = index;
    partition.timestamp = timestamp;
  }
  ListedOffsets offsets;
  const auto received = co_await leader.call<wire::ListOffsetsResponse>(request, kLeaderPatience);
  if (!received) co_return offsets;
  for (const auto& topic : received->message.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code == wire::ErrorCode::NONE)
        offsets[{std::string(topic.name), partition.partition_index}] = partition.offset;
    }
  }
  co_return offsets;
}

// Reads offsets from the leaders of partitions, for a few seconds in all.  A leader that fails is not asked again.
class LeaderOffsets {
 public:
  LeaderOffsets(const MetricSources& sources, const MetadataImage& image)
      : services_(sources.services),
        image_(image),
        clients_(NodeDialer(*Shard::current(), &services_.pool, sources.broker_security,
                            {"muir-metrics", kLeaderPatience, kLeaderPatience})),
        deadline_(services_.clock.now() + kAllLeadersPatience) {}

  // The result lacks the partitions that have failed.
  Task<ListedOffsets> read(std::vector<TopicAndPartition> partitions, std::int64_t timestamp) {
    std::map<NodeId, std::set<TopicAndPartition>> by_leader;
    TurnBudget budget;
    for (const TopicAndPartition& key : partitions) {
      if (budget.is_spent(1)) co_await budget.next();
      const auto* const partition = image_.topics.find(StoredTopicView(key.first))->partition(PartitionId{key.second});
      if (partition != nullptr && partition->has_leader()) by_leader[partition->leader].insert(key);
    }
    ListedOffsets all;
    for (const auto& [leader, wanted] : by_leader) {
      ListedOffsets found;
      if (leader == services_.config.node_id) {
        for (Shard* const shard : services_.shards) {
          const auto at_home = [&, &own = wanted] { return read_own(own, timestamp, found); };
          co_await call(*shard, at_home);
        }
      } else if (NodeClient* const client = client_of(leader)) {
        found = co_await ask_for_offsets(*client, wanted, timestamp);
        if (found.empty()) failed_.insert(leader);
      }
      all.merge(found);
    }
    co_return all;
  }

 private:
  NodeClient* client_of(NodeId leader) {
    const BrokerRegistration* const broker = image_.cluster.broker(leader);
    const NodeEndpoint* const endpoint =
        broker == nullptr ? nullptr : broker->listener(services_.config.inter_broker_listener_name);
    if (endpoint == nullptr || failed_.contains(leader) || services_.clock.now() >= deadline_) return nullptr;
    return &clients_.of(NodeAddress{endpoint->host, endpoint->port});
  }

  // Reads those that the calling shard has.
  Task<void> read_own(const std::set<TopicAndPartition>& wanted, std::int64_t timestamp, ListedOffsets& found) const {
    HostedReplicas& replicas = services_.get<BrokerServices>().replicas;
    TurnBudget budget;
    for (const TopicAndPartition& one : wanted) {
      if (budget.is_spent(1)) co_await budget.next();
      const PartitionKey key{image_.topics.find(StoredTopicView(one.first))->id, PartitionId{one.second}};
      if (&replicas.home_of(key) != Shard::current() || services_.clock.now() >= deadline_) continue;
      const auto partition = replicas.at_home_of(key).get(key);
      if (!partition) continue;
      const auto result =
          co_await (*partition)->reader().offset_for(timestamp, FetchIsolation::high_watermark, std::nullopt, true);
      if (result) found[one] = *result ? (*result)->offset.value : -1;
    }
  }

  const Services& services_;
  const MetadataImage& image_;
  NodeClients clients_;
  const Instant deadline_;
  std::set<NodeId> failed_;
};

void add_readers(BrokerSample& sample) {
  const auto add = [&sample](const std::string& topic, std::int32_t index, std::int64_t offset) {
    if (const auto* const range = offset < 0 ? nullptr : sample.range_of(topic, index))
      sample.lag_ages.add_reader({topic, index}, range->first_unread(offset), range->high_watermark);
  };
  for (const auto& [group_id, group] : sample.groups)
    for (const auto& [topic, commits] : group.offsets)
      for (const auto& [index, offset] : commits) add(topic, index, offset);
  for (const SharePartitionSample& share : sample.share_partitions)
    add(share.partition.first, share.partition.second, share.start_offset);
}

}  // namespace

Task<BrokerSample> sample_broker(const MetricSources& sources, MetadataImagePtr image) {
  const Services& services = sources.services;
  BrokerSample sample;
  for (const auto& dir : services.get<BrokerServices>().logs.dirs())
    sample.dirs.push_back({dir.path, dir.is_online, dir.is_cordoned});
  for (std::size_t shard = 0; shard < services.shards.size(); ++shard) {
    const auto at_home = [&] { return sample_partitions(services, shard, sample.partitions); };
    co_await call(*services.shards[shard], at_home);
  }
  co_await add_min_isr(services, *image, sample.partitions);
  const auto find = [&] { return find_missing(*image, services.config.node_id, sample); };
  const std::vector<PartitionKey> missing = co_await services.request_pool.run(find);
  const auto count = [&] {
    return count_offline(services.get<BrokerServices>().replicas, missing, sample.offline_replicas);
  };
  for (Shard* const shard : services.shards) co_await call(*shard, count);
  const auto usage = services.get<BrokerServices>().shares.partitions->sessions().usage();
  sample.share_sessions = usage.sessions;
  sample.share_session_partitions = usage.partitions;
  co_return sample;
}

Task<void> sample_topics(const Services& services, const MetadataImage& image,
                         const std::vector<const TopicImage*>& topics, BrokerSample& sample) {
  for (std::size_t shard = 0; shard < services.shards.size(); ++shard) {
    const auto at_home = [&] { return sample_partitions_of(services, shard, topics, sample.partitions); };
    co_await call(*services.shards[shard], at_home);
  }
  co_await add_min_isr(services, image, sample.partitions);
}

Task<void> sample_groups(const MetricSources& sources, MetadataImagePtr image, BrokerSample& sample,
                         const TenantView* view) {
  const Services& services = sources.services;
  GroupSampler sampler(sample, view);
  const CoordinatorPartitions::Visit add = [&sampler](StateMachinePartition& hosted) { return sampler.add(hosted); };
  co_await services.get<BrokerServices>().groups.partitions().for_each(add);
  const CoordinatorPartitions::Visit add_shares = [&](StateMachinePartition& hosted) {
    return sampler.add_share_states(hosted, *image);
  };
  co_await services.get<BrokerServices>().shares.coordinator->partitions().for_each(add_shares);
  std::vector<TopicAndPartition> unknown;
  const auto find = [&] { unknown = find_unknown_ranges(*image, sample); };
  co_await services.request_pool.run_paid(find);

  LeaderOffsets leaders(sources, *image);
  const ListedOffsets starts = co_await leaders.read(unknown, kEarliestOffset);
  const ListedOffsets ends = co_await leaders.read(unknown, kLatestOffset);
  const auto begin_ages = [&] {
    for (const auto& [key, end] : ends)
      if (const auto start = starts.find(key); start != starts.end())
        sample.ranges[key.first].known[key.second] = {start->second, end};
    add_readers(sample);
    unknown = sample.lag_ages.pending();
  };
  co_await services.request_pool.run_paid(begin_ages);
  const std::int64_t now_ms = services.clock.wall_ms();
  while (!unknown.empty()) {
    const ListedOffsets found = co_await leaders.read(unknown, now_ms - 1000 * sample.lag_ages.round_seconds());
    const auto end_round = [&] {
      sample.lag_ages.take(found);
      unknown = sample.lag_ages.pending();
    };
    co_await services.request_pool.run_paid(end_round);
  }
}

}  // namespace muir::server
