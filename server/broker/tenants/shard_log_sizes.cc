#include "server/broker/tenants/shard_log_sizes.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "server/replica/cleaning/due_work.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

// Returns an empty text if the name has no two underscores.
std::string_view possible_prefix_of(std::string_view topic) {
  const std::size_t first = topic.find('_');
  const std::size_t second = first == std::string_view::npos ? first : topic.find('_', first + 1);
  return second == std::string_view::npos ? std::string_view() : topic.substr(0, second + 1);
}

ShardLogSizes::Sizes sizes_of_log(storage::Log& log) {
  const auto number = [](std::uint64_t value) { return static_cast<std::int64_t>(value); };
  const storage::LogTiering& tiering = log.tiering();
  ShardLogSizes::Sizes sizes{.disk_bytes = number(log.disk_bytes()),
                             .surplus_bytes = number(log.retention().surplus_bytes()),
                             .producers = number(log.appender().producer_count()),
                             .remote_bytes = number(tiering.remote_bytes()),
                             .remote_segments = number(tiering.remote_segment_count())};
  // Without a segment to upload, the tenant's own settings or an open transaction keep the records on the disk.
  if (!tiering.next_upload_bytes()) return sizes;
  const std::int64_t past = number(log.retention().bytes_past_local_retention());
  const std::int64_t sent = number(log.size_bytes() - tiering.backlog(tiering.uploaded_end()).only_local_bytes);
  // With their part of the indexes and snapshots.
  const double part = static_cast<double>(past) / static_cast<double>(std::max<std::uint64_t>(1, log.size_bytes()));
  const auto past_on_disk = static_cast<std::int64_t>(part * static_cast<double>(sizes.disk_bytes));
  sizes.waiting_bytes = std::max<std::int64_t>(0, past_on_disk - sizes.surplus_bytes);
  sizes.unsent_bytes = std::max<std::int64_t>(0, past - std::max(sent, sizes.surplus_bytes));
  return sizes;
}

}  // namespace

// The partitions that wait for a trim, each once.  Shared with the task that runs the trims.
class ShardLogSizes::Trims {
 public:
  void add(Partition& partition, std::uint64_t segment_bytes_min) {
    if (keys_.insert(partition.id().key).second)
      waiting_.push_back({partition.id().key, partition.weak_from_this(), segment_bytes_min});
  }

  // A disk that hangs must not stop the usage reports.
  static Task<void> run_for_a_moment(std::shared_ptr<Trims> trims) {
    constexpr std::chrono::milliseconds kWaitMax{250}, kPause{2};
    if (trims->is_running_ || trims->waiting_.empty()) co_return;
    trims->is_running_ = true;
    Shard& shard = *Shard::current();
    shard.tasks().spawn("trim the logs of tenants", run(trims));
    for (const Instant end = shard.clock().now() + kWaitMax; trims->is_running_ && shard.clock().now() < end;)
      co_await sleep_until(shard.clock().now() + kPause);
  }

 private:
  struct Waiting {
    PartitionKey key;
    std::weak_ptr<Partition> partition;
    std::uint64_t segment_bytes_min = 0;
  };

  static Task<void> locate_start(Partition& partition) {
    const auto log = partition.shared_log();
    const std::uint64_t before = log->retention().surplus_bytes();
    co_await log->retention().locate_log_start();
    if (log->retention().surplus_bytes() != before) partition.log_moved();
  }

  static Task<void> run(std::shared_ptr<Trims> trims) {
    for (TurnBudget budget; !trims->waiting_.empty();) {
      if (budget.is_spent(1)) co_await budget.next();
      const Waiting next = std::move(trims->waiting_.front());
      trims->waiting_.pop_front();
      trims->keys_.erase(next.key);
      const auto partition = next.partition.lock();
      if (!partition || partition->is_stopped()) continue;
      if (next.segment_bytes_min == kOnlyLocateStart) {
        co_await locate_start(*partition);
      } else {
        co_await partition->upkeep().trim(next.segment_bytes_min);
      }
    }
    trims->is_running_ = false;
  }

  std::deque<Waiting> waiting_;
  std::unordered_set<PartitionKey> keys_;
  bool is_running_ = false;
};

ShardLogSizes::Sizes& ShardLogSizes::Sizes::add(const Sizes& other, std::int64_t factor) {
  for (const auto member : {&Sizes::disk_bytes, &Sizes::surplus_bytes, &Sizes::waiting_bytes, &Sizes::producers,
                            &Sizes::remote_bytes, &Sizes::unsent_bytes, &Sizes::remote_segments})
    this->*member += factor * other.*member;
  return *this;
}

Task<void> ShardLogSizes::update(Visit visit) {
  constexpr std::size_t kSegmentsPerMicrosecond = 16;
  const Clock& clock = Shard::current()->clock();
  if (!trims_) trims_ = std::make_shared<Trims>();
  subtract_removed();
  seen_ = replicas_->moves();
  const auto partitions = due_.take(clock.wall_ms());
  std::vector<bool> is_trimmed;
  TurnBudget budget;
  for (const auto& partition : partitions) {
    if (budget.is_spent(1)) co_await budget.next();
    const auto segment_bytes_min = visit(*partition);
    if (segment_bytes_min) trims_->add(*partition, *segment_bytes_min);
    is_trimmed.push_back(segment_bytes_min.has_value());
  }
  co_await Trims::run_for_a_moment(trims_);
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if (budget.is_spent(1 + partitions[i]->log().segment_count() / kSegmentsPerMicrosecond)) co_await budget.next();
    measure(*partitions[i], clock.wall_ms(), is_trimmed[i]);
  }
  has_updated_ = true;
}

Task<void> ShardLogSizes::visit_producers(std::string_view prefix, const std::function<void(Partition&)>& visit) {
  constexpr std::size_t kProducersPerMicrosecond = 16;
  const auto sum = sums_.find(prefix);
  if (sum == sums_.end()) co_return;
  TurnBudget budget;
  for (const PartitionKey& key : sum->second.with_producers) {
    const auto producers = static_cast<std::size_t>(measured_.at(key).sizes.producers);
    if (budget.is_spent(1 + producers / kProducersPerMicrosecond)) co_await budget.next();
    if (const auto partition = replicas_->get(key)) visit(**partition);
  }
}

// A whole reassignment can lie between two updates.  The epoch tells such a replica from one of a new partition.
ShardLogSizes::Measured& ShardLogSizes::follow_role(const Partition& partition, std::int64_t now_ms) {
  const storage::PartitionRegistration& placed = partition.state().registration();
  const auto [at, is_new] = measured_.try_emplace(partition.id().key);
  Measured& measured = at->second;
  const bool has_arrived = is_new && has_updated_ && placed.partition_epoch > 0;
  const bool is_adding = std::ranges::count(placed.adding_replicas, self_) > 0;
  const bool is_leader = partition.state().is_leader();
  const bool was_adding = std::exchange(measured.is_adding, is_adding);
  const bool was_leader = std::exchange(measured.is_leader, is_leader);
  if (has_arrived || (was_adding && !is_adding)) measured.disk_counts_from_ms = now_ms + hand_over_time_.count();
  const bool has_taken_over = !is_new && !was_leader && placed.replicas.size() > 1 && placed.partition_epoch > 0;
  if (is_leader && (has_arrived || was_adding || has_taken_over))
    measured.remote_counts_from_ms = now_ms + hand_over_time_.count();
  return measured;
}

void ShardLogSizes::measure(Partition& partition, std::int64_t now_ms, bool is_trimmed) {
  const std::string_view prefix = possible_prefix_of(partition.id().topic.name);
  if (prefix.empty() || partition.state().registration().replicas.empty()) return;  // It moves when it gets a role.
  const PartitionKey& key = partition.id().key;
  Measured& measured = follow_role(partition, now_ms);
  subtract(key, measured);

  std::optional<std::int64_t> due_ms = is_trimmed ? next_retention(partition.log()) : std::nullopt;
  for (const std::int64_t from_ms : {measured.disk_counts_from_ms, measured.remote_counts_from_ms})
    if (now_ms < from_ms) due_ms = std::min(due_ms.value_or(from_ms), from_ms);
  if (due_ms) due_.remind(key, *due_ms);

  Sizes sizes = sizes_of_log(partition.log());
  const bool is_in_sync = measured.is_leader || std::ranges::count(partition.state().registration().isr, self_) > 0;
  if (!is_in_sync || measured.is_adding || now_ms < measured.disk_counts_from_ms)
    sizes.disk_bytes = sizes.surplus_bytes = sizes.waiting_bytes = 0;
  if (!measured.is_leader || now_ms < measured.remote_counts_from_ms) sizes.remote_bytes = sizes.unsent_bytes = 0;
  if (sizes == Sizes()) return;
  measured.sizes = sizes;
  measured.sum = sums_.try_emplace(std::string(prefix)).first;
  Sum& sum = measured.sum->second;
  sum.sizes.add(sizes);
  ++sum.logs;
  if (sizes.producers > 0) sum.with_producers.insert(key);
}

void ShardLogSizes::subtract(const PartitionKey& key, Measured& measured) {
  if (measured.sizes == Sizes()) return;
  Sum& sum = measured.sum->second;
  sum.sizes.add(std::exchange(measured.sizes, {}), -1);
  sum.with_producers.erase(key);
  if (--sum.logs == 0) sums_.erase(measured.sum);
}

void ShardLogSizes::subtract_removed() {
  auto removed = replicas_->removed_since(seen_);
  if (!removed) {
    removed.emplace();
    for (const auto& [key, measured] : measured_)
      if (!replicas_->get(key)) removed->push_back(key);
  }
  for (const PartitionKey& key : *removed)
    if (const auto node = measured_.extract(key)) subtract(key, node.mapped());
}

}  // namespace muir::server
