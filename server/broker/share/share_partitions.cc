#include "server/broker/share/share_partitions.h"

#include <map>
#include <unordered_map>
#include <utility>

#include "server/broker/share/share_partition.h"
#include "server/errors/to_wire.h"
#include "server/metadata/image/metadata_version.h"
#include "server/replica/fetching/fetch_round.h"
#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

Task<void> do_nothing() { co_return; }

Task<void> await_next_turn_of(Shard& shard) { co_await call(shard, do_nothing); }

}  // namespace

// The share partitions of one shard.  Used only there.
class SharePartitions::OnShard final : public SharePartition::Owner {
 public:
  OnShard(ShardReplicas& replicas, SharePartitionHost& host, const ShareSessions& sessions)
      : replicas_(replicas), host_(host), sessions_(sessions) {}

  Task<void> fetch(ShareFetchRound& round, const std::vector<ShareFetchItem*>& items) {
    TurnBudget budget;
    for (ShareFetchItem* const item : items) {
      if (budget.is_spent(1)) co_await budget.next();
      const auto partition = replicas_.get(item->key);
      if (!partition) {
        item->error = to_wire(partition.error());
      } else if (is_stopped_ || (*partition)->is_stopped() || !(*partition)->state().is_leader()) {
        item->error = ErrorCode::NOT_LEADER_OR_FOLLOWER;
      } else if (const auto share = find_or_start(round, *partition)) {
        co_await share->fetch(**partition, round, *item);
      } else {
        item->error = ErrorCode::POLICY_VIOLATION;
        item->has_failed_to_load = true;
      }
    }
  }

  Task<void> acknowledge(const ShareSessionRequest& member, const DeliveryRules& rules, AcknowledgeItem& item) {
    const auto share = find(member.group_id, item.key);
    if (share == nullptr) {
      item.result = {ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "This server does not host this topic-partition."};
      co_return;
    }
    item.result = co_await share->acknowledge(member.member_id, item.acknowledgements, rules);
  }

  Task<void> clean_up(const SessionCleanup& cleanup) {
    TurnBudget budget;
    for (const SessionCleanup::Member& member : cleanup.members) {
      for (const PartitionKey& key : member.partitions) {
        if (budget.is_spent(1)) co_await budget.next();
        const auto share = find(member.group_id, key);
        if (share == nullptr) continue;
        share->forget(member.session);
        if (!member.keeps_records) share->release(member.member_id);
      }
    }
    for (const std::string& group_id : cleanup.unused_groups) {
      const auto group = groups_.find(group_id);
      if (group == groups_.end()) continue;
      for (const auto& [key, share] : Group(group->second)) share->retire();
    }
  }

  Task<void> close_all(bool stops) {
    is_stopped_ = is_stopped_ || stops;
    for (const auto& [group_id, group] : std::exchange(groups_, {}))
      for (const auto& [key, share] : group) share->close();
    co_return;
  }

  TaskGroup& tasks() override { return tasks_; }
  bool is_group_used(std::string_view group_id) const override { return sessions_.has_group(group_id); }

  void remove(const SharePartitionKey& key) override {
    const auto group = groups_.find(key.group_id);
    if (group == groups_.end()) return;
    group->second.erase({key.topic_id, PartitionId{key.partition}});
    if (group->second.empty()) groups_.erase(group);
  }

 private:
  using Group = std::unordered_map<PartitionKey, std::shared_ptr<SharePartition>>;

  std::shared_ptr<SharePartition> find(std::string_view group_id, const PartitionKey& key) const {
    const auto group = groups_.find(group_id);
    if (group == groups_.end()) return nullptr;
    const auto found = group->second.find(key);
    return found == group->second.end() ? nullptr : found->second;
  }

  // Returns null if the tenant has no room for another one.
  std::shared_ptr<SharePartition> find_or_start(const ShareFetchRound& round,
                                                const std::shared_ptr<Partition>& partition) {
    auto share = find(round.query.group_id, partition->id().key);
    if (share != nullptr && share->reads(partition)) return share;
    if (share != nullptr) share->close();
    const std::string group_id(round.query.group_id);
    share = std::make_shared<SharePartition>(group_id, partition, host_, *this);
    if (!share->try_charge(round.query.payer)) return nullptr;
    groups_[group_id][partition->id().key] = share;
    share->start(round);
    return share;
  }

  ShardReplicas& replicas_;
  SharePartitionHost& host_;
  const ShareSessions& sessions_;
  std::map<std::string, Group, std::less<>> groups_;
  TaskGroup tasks_;
  bool is_stopped_ = false;
};

SharePartitions::SharePartitions(HostedReplicas& replicas, SharePartitionHost& host, std::size_t session_slots)
    : replicas_(replicas), host_(host), sessions_(replicas, session_slots) {
  for (std::size_t shard = 0; shard < replicas.shards().size(); ++shard)
    on_shards_.push_back(std::make_unique<OnShard>(replicas.on(shard), host, sessions_));
}

SharePartitions::~SharePartitions() = default;

ShareGroupSettings SharePartitions::settings_of(std::string_view group_id) const { return host_.settings_of(group_id); }

template <class F>
Task<void> SharePartitions::on_every_shard(F function) {
  for (std::size_t shard = 0; shard < on_shards_.size(); ++shard)
    co_await call(*replicas_.shards()[shard], [&] { return function(*on_shards_[shard]); });
}

Task<void> SharePartitions::fetch(const ShareFetchQuery& query, SessionFetch& fetch, FetchCancellation& cancellation) {
  Shard& shard = *Shard::current();
  const CpuAccountPtr payer{CpuAccount::current()};
  const auto wait = std::make_shared<FetchWait>(shard);
  std::vector<ShareFetchItem*> items = co_await fetch.collect(wait, false);
  const bool may_acquire = query.acquire.records_max > 0 && query.max_bytes > 0 && !cancellation.is_cancelled();
  if (may_acquire) cancellation.attach(shard, wait);
  for (bool is_first = true; may_acquire && !wait->is_cancelled(); is_first = false) {
    const bool is_last = shard.clock().now() >= query.deadline || wait->has_expired();
    ShareFetchRound round{query, fetch.session(), fetch.turn(), shard, wait, !is_last && query.min_bytes > 1};
    co_await acquire(round, items);
    if (round.has_records || is_last || fetch.is_useless_to_wait(query)) {
      if (is_first) co_await acquire_just_appended(round, fetch, items);
      break;
    }
    if (round.should_repeat) {
      co_await YieldToLoop();
    } else {
      const RaisedLevel waiting(Level::waiting_share_fetches);
      co_await wait->wait_until(query.deadline);
    }
    CpuAccount::enter(payer);
    wait->reset();
    items = co_await fetch.collect(wait, false);
  }
  wait->close();
}

Task<void> SharePartitions::acquire(ShareFetchRound& round, const std::vector<ShareFetchItem*>& items) {
  if (round.only_locates) {
    co_await run(round, items);
    const bool has_enough = co_await has_min_bytes(round.query, items);
    round.only_locates = !has_enough;
  }
  if (!round.only_locates) co_await run(round, items);
}

// A partition notifies its watches at the end of the loop turn of an append.  Another shard may have responded to the
// producer by then, and have received this fetch.  So a fetch that has not waited, and has room for more records, lets
// the other shards end their turns before it responds.
Task<void> SharePartitions::acquire_just_appended(ShareFetchRound& round, SessionFetch& fetch,
                                                  const std::vector<ShareFetchItem*>& visited) {
  if (round.records_left <= 0 || round.bytes_left <= 0 || fetch.items().size() >= round.turn.size) co_return;
  std::vector<bool> is_visited(on_shards_.size());
  for (const ShareFetchItem* const item : visited) is_visited[replicas_.shard_index(item->key)] = true;
  TaskGroup turns;
  for (const std::size_t shard : round.turn.shards)
    if (!is_visited[shard]) turns.spawn("await a loop turn", await_next_turn_of(*replicas_.shards()[shard]));
  co_await turns.close();
  const std::vector<ShareFetchItem*> items = co_await fetch.collect(round.wait, true);
  co_await run(round, items);
}

// The shards take turns, because they share the limit of records.
Task<void> SharePartitions::run(ShareFetchRound& round, const std::vector<ShareFetchItem*>& items) {
  if (items.empty()) co_return;
  std::vector<std::vector<ShareFetchItem*>> by_shard(on_shards_.size());
  for (ShareFetchItem* const item : items)
    if (item->error == ErrorCode::NONE) by_shard[replicas_.shard_index(item->key)].push_back(item);
  for (const std::size_t shard : round.turn.shards) {
    if (by_shard[shard].empty()) continue;
    co_await call(*replicas_.shards()[shard], [&] { return on_shards_[shard]->fetch(round, by_shard[shard]); });
  }
}

Task<bool> SharePartitions::has_min_bytes(const ShareFetchQuery& query, const std::vector<ShareFetchItem*>& items) {
  FetchPlan plan{&replicas_, {}, static_cast<std::uint64_t>(query.max_bytes)};
  if (query.settings.reads_committed) plan.reader.isolation = FetchIsolation::txn_committed;
  std::vector<FetchItem> located;
  for (const ShareFetchItem* const item : items) {
    if (item->error != ErrorCode::NONE || item->next_offset == kNoOffset) continue;
    FetchItem& one = located.emplace_back();
    one.key = item->key;
    one.wanted.fetch_offset = item->next_offset;
    one.wanted.partition_max_bytes = static_cast<std::int32_t>(query.max_bytes);
  }
  co_return co_await has_backlog(plan, located, static_cast<std::uint64_t>(query.min_bytes));
}

Task<void> SharePartitions::acknowledge(const ShareSessionRequest& member, const DeliveryRules& rules,
                                        std::vector<AcknowledgeItem>& items) {
  TaskGroup partitions;
  TurnBudget budget;
  for (AcknowledgeItem& item : items) {
    if (item.result.error != ErrorCode::NONE || item.acknowledgements.empty()) continue;
    if (budget.is_spent(4)) co_await budget.next();
    partitions.spawn("acknowledge", acknowledge_one(member, rules, item));
  }
  co_await partitions.close();
}

Task<void> SharePartitions::acknowledge_one(const ShareSessionRequest& member, const DeliveryRules& rules,
                                            AcknowledgeItem& item) {
  OnShard& home = *on_shards_[replicas_.shard_index(item.key)];
  co_await call(replicas_.home_of(item.key), [&] { return home.acknowledge(member, rules, item); });
}

Task<void> SharePartitions::clean_up(SessionCleanup cleanup) {
  if (cleanup.members.empty() && cleanup.unused_groups.empty()) co_return;
  co_await on_every_shard([&cleanup](OnShard& shard) { return shard.clean_up(cleanup); });
}

Task<void> SharePartitions::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  if ((!changes.features && !changes.is_snapshot) || image->features.level_of(kShareVersionFeature) > 0) co_return;
  sessions_.clear();
  co_await on_every_shard([](OnShard& shard) { return shard.close_all(false); });
}

Task<void> SharePartitions::stop() {
  return on_every_shard([](OnShard& shard) { return shard.close_all(true); });
}

Task<void> SharePartitions::close() {
  return on_every_shard([](OnShard& shard) { return shard.tasks().close(); });
}

}  // namespace muir::server
