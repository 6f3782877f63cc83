#include "server/replica/fetching/fetcher.h"

#include <algorithm>

#include <boost/container/small_vector.hpp>

#include "server/replica/fetching/fetch_round.h"
#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {
namespace {

// Whether the fetch responds now: there is enough, or waiting would not improve the response.
bool is_satisfied(const FetchPlan& plan, const std::vector<FetchItem>& items, bool has_idle_partitions) {
  const auto min_bytes = static_cast<std::uint64_t>(std::max<std::int64_t>(0, plan.min_bytes));
  std::uint64_t bytes = 0, memory_bytes = 0;
  bool has_readable = has_idle_partitions;
  for (const FetchItem& item : items) {
    if (item.is_refused) continue;
    const PartitionRead& read = item.answer.read;
    if (item.answer.error || read.redirects()) return true;
    if (read.is_remote && read.records.size_bytes > 0) return true;
    if (plan.reader.follower != kNoNode && item.wanted.high_watermark < read.high_watermark) return true;
    bytes += available_bytes(item.wanted, read, min_bytes);
    memory_bytes += item.memory_bytes();
    has_readable = true;
  }
  return !has_readable || bytes >= min_bytes || memory_bytes > plan.memory_bytes_max / 2;
}

// Sets all of `item`, which may have been used before.
void admit(const FetchPartition& wanted, const FetchAdmission& admission, FetchItem& item) {
  const auto topic_id = admission(wanted.target);
  item.wanted = wanted;
  item.key = topic_id ? PartitionKey{*topic_id, wanted.target.partition} : PartitionKey{};
  item.answer.target = wanted.target;
  item.answer.error = topic_id.error();
  item.answer.read = {};
  item.is_stale = topic_id.has_value();
  item.is_refused = !topic_id && topic_id.error() != ReplicaErrc::inconsistent_topic_id;
  if (item.is_refused) item.answer.read.aborted_transactions.emplace();  // Empty, where a failed read has none at all.
}

std::uint64_t turn_of(const FetchItem& item) { return item.wanted.turn; }

// Marks the items that have moved as stale, and adds those that were idle.  `items` stays ordered by turn.
void take_moved(FetchWatches& watches, FetchContext& context, const FetchAdmission& admission,
                std::vector<FetchItem>& items) {
  boost::container::small_vector<const FetchPartition*, 16> woken;
  for (const FetchSlotId slot : watches.take_moved()) {
    const FetchPartition* const wanted = context.wake(slot);
    if (wanted == nullptr) continue;
    const auto item = std::ranges::lower_bound(items, wanted->turn, {}, turn_of);
    if (item == items.end() || item->wanted.slot != slot) {
      woken.push_back(wanted);
    } else if (!item->answer.error) {
      item->is_stale = true;
    }
  }
  // Merges from the end, so that each item moves at most once.
  std::ranges::sort(woken, {}, &FetchPartition::turn);
  std::size_t known = items.size();
  items.resize(known + woken.size());
  for (; !woken.empty(); woken.pop_back()) {
    for (; known > 0 && turn_of(items[known - 1]) > woken.back()->turn; --known)
      items[known - 1 + woken.size()] = std::move(items[known - 1]);
    FetchItem& item = items[known + woken.size() - 1];
    admit(*woken.back(), admission, item);
    item.is_refused = false;  // An error that occurs during the wait ends it.
  }
}

// A follower cannot add a partition to a request that waits.  While producers wait for that, its requests wait briefly.
class FollowerHurry final : private PartitionWatch {
 public:
  FollowerHurry(ShardReplicas& here, NodeId follower, FetchWait& wait)
      : here_(here), follower_(follower), wait_(wait) {}

  // Returns how long the request may wait now.  Wakes it when that may have changed.
  std::chrono::milliseconds limit(std::chrono::milliseconds max_wait) {
    constexpr std::chrono::milliseconds kHurriedWait{20};
    if (follower_ == kNoNode) return max_wait;
    if (here_.awaits_first_fetch_of(follower_)) return std::min(max_wait, kHurriedWait);
    if (!is_linked()) here_.watch_for_awaited(follower_, *this);
    return max_wait;
  }

 private:
  void partition_moved() override { wait_.moved(); }

  ShardReplicas& here_;
  const NodeId follower_;
  FetchWait& wait_;
};

// Reads the partitions that move until the fetch is satisfied or has to end.  Returns how long it has waited.
Task<Instant::duration> wait_for_bytes(const FetchQuery& query, const FetchPlan& plan, FetchContext& context,
                                       const FetchAdmission& admission, std::vector<FetchItem>& items, FetchWait& wait,
                                       Instant arrived) {
  const Clock& clock = Shard::current()->clock();
  FollowerHurry hurry(plan.replicas->on(Shard::current()->id().value), query.reader.follower, wait);
  // Each round visits all items.  When a failover wakes thousands, a follower's next request makes them idle again.
  constexpr std::size_t kWokenForFollowerMax = 256;
  const std::size_t items_max = query.reader.follower == kNoNode ? SIZE_MAX : items.size() + kWokenForFollowerMax;
  Instant::duration waited{};
  for (bool in_time = plan.may_wait; in_time && !wait.is_cancelled() && items.size() <= items_max;) {
    if (is_satisfied(plan, items, context.has_idle_partitions())) break;
    const RaisedLevel waiting(Level::waiting_fetches);
    const Instant began = clock.now();
    const Instant deadline = arrived + hurry.limit(query.max_wait);
    const bool has_moved = co_await plan.watches->wait_for_move(wait, deadline);
    const Instant ended = clock.now();
    waited += ended - began;
    in_time = has_moved && ended < deadline;
    if (!in_time)
      count_event(query.reader.follower == kNoNode ? Event::expired_consumer_fetches : Event::expired_follower_fetches);
    CpuAccount::enter(query.payer);
    if (context.is_overtaken()) break;
    take_moved(*plan.watches, context, admission, items);
    co_await read_stale(plan, items, false);
  }
  co_return waited;
}

std::vector<FetchedPartition> answers_of(std::vector<FetchItem>& items) {
  std::vector<FetchedPartition> answers;
  answers.reserve(items.size());
  for (const bool is_refused : {false, true})
    for (FetchItem& item : items)
      if (item.is_refused == is_refused) answers.push_back(std::move(item.answer));
  return answers;
}

}  // namespace

Fetcher::Fetcher(HostedReplicas& replicas, std::size_t session_slots, std::uint64_t seed)
    : replicas_(replicas), homes_(replicas.shards()) {
  const auto shards = static_cast<std::uint32_t>(replicas.shards().size());
  const auto all_consumers = std::make_shared<std::atomic<std::size_t>>(0);
  for (std::uint32_t shard = 0; shard < shards; ++shard)
    sessions_.push_back(std::make_unique<FetchSessionCache>(session_slots, shard, shards, seed + shard, all_consumers));
}

std::size_t Fetcher::shard_for(const FetchSessionRequest& request) const {
  const auto& shards = replicas_.shards();
  if (request.session_id != kNoFetchSession)
    return FetchSessionCache::shard_of(request.session_id, static_cast<std::uint32_t>(shards.size()));
  if (request.uses_topic_ids && !request.partitions.empty()) {
    const auto home_of = [this](const FetchPartition& wanted) {
      return replicas_.shard_index({wanted.target.topic_id, wanted.target.partition});
    };
    const std::size_t home = home_of(request.partitions.front());
    if (std::ranges::all_of(request.partitions, [&](const auto& one) { return home_of(one) == home; })) return home;
  }
  return static_cast<std::size_t>(std::ranges::find(shards, Shard::current()) - shards.begin());
}

Task<FetchOutcome> Fetcher::fetch(FetchQuery query, FetchAdmission admission, TopicNameOf topic_name_of,
                                  std::shared_ptr<FetchCancellation> cancellation) {
  const auto& shards = replicas_.shards();
  const std::size_t index = shard_for(query.session);
  CHECK(index < shards.size());

  const auto wait = std::make_shared<FetchWait>(*shards[index]);
  if (cancellation && cancellation->is_cancelled()) co_return FetchOutcome{ReplicaErrc::fetch_cancelled, {}, {}};
  if (cancellation) cancellation->attach(*shards[index], wait);
  auto outcome = co_await call(*shards[index], [&] { return run(query, admission, topic_name_of, index, wait); });
  if (cancellation) cancellation->wait_ = nullptr;
  co_return outcome;
}

Task<FetchOutcome> Fetcher::run(FetchQuery& query, FetchAdmission& admission, TopicNameOf& topic_name_of,
                                std::size_t shard, std::shared_ptr<FetchWait> wait) {
  const Clock& clock = Shard::current()->clock();
  const Instant began = clock.now();
  query.session.view = FetchView(query.reader, query.access ? query.access() : FetchAccess{});
  FetchSessionCache& sessions = *sessions_[shard];
  auto context = FetchContext::begin(sessions, std::move(query.session), topic_name_of, began);
  if (!context) {
    wait->close();
    co_return FetchOutcome{context.error(), kNoFetchSession, {}};
  }

  std::vector<FetchItem> items;
  items.reserve(context->partitions().size() + 1);  // A wait usually wakes one more.
  TurnBudget budget;
  for (const FetchPartition& wanted : context->partitions()) {
    if (budget.is_spent(1)) co_await budget.next();
    if (query.before_admission) co_await query.before_admission(wanted.target);
    admit(wanted, admission, items.emplace_back());
  }

  const FetchPlan plan{.replicas = &replicas_,
                       .reader = query.reader,
                       .bytes_max = static_cast<std::uint64_t>(std::max<std::int64_t>(0, query.max_bytes)),
                       .memory_bytes_max = static_cast<std::uint64_t>(query.memory_bytes_max),
                       .watches = &context->watches(homes_),
                       .min_bytes = query.min_bytes,
                       .may_wait = query.max_wait > std::chrono::milliseconds{0},
                       .has_session = context->has_session()};
  co_await read_stale(plan, items, true, context->forgotten());
  plan.watches->note_request(began);
  FetchOutcome outcome;
  if (std::ranges::any_of(items, &FetchItem::awaits_store)) {
    const Instant remote_began = clock.now();
    co_await read_remote(plan, items);
    CpuAccount::enter(query.payer);
    outcome.waited = clock.now() - remote_began;
  }
  const Instant::duration waited = co_await wait_for_bytes(query, plan, *context, admission, items, *wait, began);
  outcome.waited += waited;
  wait->close();
  if (wait->is_cancelled()) co_return FetchOutcome{ReplicaErrc::fetch_cancelled, kNoFetchSession, {}};

  outcome.partitions = answers_of(items);
  bool is_told = true;
  if (query.gate) is_told = co_await query.gate(context->told(outcome.partitions));
  if (!is_told) outcome.partitions.clear();
  const auto end = is_told ? context->end(sessions, outcome.partitions, clock.now()) : context->end_untold();
  outcome.error = end.error;
  outcome.session_id = end.session_id;
  co_return outcome;
}

}  // namespace muir::server
