#include "server/broker/links/copying/copy_router.h"

#include <set>
#include <string>
#include <utility>

#include "server/broker/links/copying/log_comparison.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

// One stream appends while the other waits for the network.
constexpr std::size_t kStreamsPerBroker = 2;
constexpr std::chrono::milliseconds kRoutedTogether{10};
constexpr int kRefreshIntervalsPerWatch = 6;
constexpr std::chrono::hours kRouterIdleTime{1};

}  // namespace

void CopyRouter::add(CopiedPartitionPtr copy) { waiting_.emplace(host_.now(), std::move(copy)); }

void CopyRouter::recheck(const PartitionKey& key) {
  for (const auto& [id, stream] : streams_) stream->recheck(key);
}

void CopyRouter::wake() {
  const auto streams = streams_;  // One that is woken may end.
  for (const auto& [id, stream] : streams) stream->wake();
  pauses_.notify();
}

void CopyRouter::stop() {
  watch_pauses_.stop();
  pauses_.stop();
  if (source_) source_->close();
  wake();
}

Task<void> CopyRouter::run() {
  while (!pauses_.is_stopped()) {
    const Instant now = host_.now();
    const Instant due = waiting_.empty() ? now + kRouterIdleTime : waiting_.begin()->first;
    if (now < due) {
      co_await pauses_.wait(due - now);
      co_await YieldToLoop();  // A stream may be amid a list of failures.
      continue;
    }
    std::vector<CopiedPartitionPtr> copies;
    while (!waiting_.empty() && waiting_.begin()->first <= now + kRoutedTogether) {
      CopiedPartitionPtr copy = std::move(waiting_.extract(waiting_.begin()).mapped());
      if (!copy->is_retired()) copies.push_back(std::move(copy));
    }
    if (copies.empty()) continue;
    const auto refreshed = co_await refresh(copies);
    if (pauses_.is_stopped()) break;
    for (const CopiedPartitionPtr& copy : copies) {
      if (const auto routed = refreshed ? route(copy) : refreshed; !routed) retry(copy, routed.error());
    }
    wake();
  }
  co_await tasks_.close();
  if (source_) source_->close();
}

Task<LinkResult<>> CopyRouter::refresh(const std::vector<CopiedPartitionPtr>& copies) {
  if (!source_) {
    auto opening = SourceCluster::open(host_.shard, host_.pool, host_.link);
    const auto opened = co_await opening;
    if (!opened) co_return opened.error();
    source_ = *opened;
    if (pauses_.is_stopped()) co_return LinkResult<>();
    tasks_.spawn("watch the leaders of a source", watch_leaders());
  }
  std::set<std::string> names;
  for (const CopiedPartitionPtr& copy : copies) names.insert(copy->mark().source_topic);
  std::vector<std::string> topics(names.begin(), names.end());
  co_return co_await source_->refresh(std::move(topics));
}

// A broker that is cut off from its controller does not know that it was replaced, and reports no error.
Task<void> CopyRouter::watch_leaders() {
  for (;;) {
    co_await watch_pauses_.wait(kRefreshIntervalsPerWatch * source_->settings().refresh_interval);
    if (watch_pauses_.is_stopped()) co_return;
    std::vector<CopiedPartitionPtr> copies;
    for (const auto& [id, stream] : streams_)
      for (const auto& [key, copy] : stream->members()) copies.push_back(copy);
    const auto refreshed = co_await refresh(copies);
    if (!refreshed) continue;
    for (const CopiedPartitionPtr& copy : copies)
      if (has_newer_leader(source_->layout(), *copy)) recheck(copy->key());
  }
}

LinkResult<> CopyRouter::route(const CopiedPartitionPtr& copy) {
  const TopicCopy& mark = copy->mark();
  const SourceTopic* const topic = source_->layout().topic(mark.source_topic);
  if (topic == nullptr) return LinkError{"The source does not have the topic."};
  if (topic->error != wire::ErrorCode::NONE) return rejected_by_source(topic->error);
  const bool has_id = !mark.source_id.is_zero();
  if (has_id && topic->id != mark.source_id)
    return LinkError{"The source has another topic of this name now. The copy of the former one is kept.", true};
  const SourcePartition* const partition = source_->layout().partition(mark.source_topic, copy->key().partition.value);
  if (partition == nullptr || partition->leader < NodeId{0})
    return LinkError{"The partition has no leader at the source."};
  if (auto bound = copy->bind(Epoch{partition->leader_epoch}); !bound) return bound;

  std::shared_ptr<CopyStream> smallest;
  for (std::size_t number = 0; number < kStreamsPerBroker; ++number) {
    const StreamKey key{partition->leader, has_id, number};
    std::shared_ptr<CopyStream>& stream = streams_[key];
    if (!stream) {
      const auto on_failure = [this](const CopiedPartitionPtr& failed, const LinkError& error) {
        retry(failed, error);
      };
      smallest = stream = std::make_shared<CopyStream>(host_, *source_, partition->leader, has_id, on_failure);
      tasks_.spawn("copy from a broker", run_stream(key, stream));
      break;
    }
    if (!smallest || stream->size() < smallest->size()) smallest = stream;
  }
  smallest->add(copy);
  return {};
}

Task<void> CopyRouter::run_stream(StreamKey key, std::shared_ptr<CopyStream> stream) {
  co_await stream->run();
  streams_.erase(key);
}

void CopyRouter::retry(const CopiedPartitionPtr& copy, const LinkError& error) {
  if (pauses_.is_stopped() || copy->is_retired()) return;
  if (copy->take_wish_for_keys()) return tasks_.spawn("compare the keys of a copy", compare_and_retry(copy));
  const bool is_new = copy->progress().failed(error, host_.now());
  if (is_new && error.is_final) {
    log_error("Stopped copying a partition", field("link", host_.link.name), field("topic", copy->mark().source_topic),
              field("partition", copy->key().partition.value), field("reason", error.message));
  }
  waiting_.emplace(host_.now() + copy->progress().retry_pause(), copy);
  pauses_.notify();
}

Task<void> CopyRouter::compare_and_retry(CopiedPartitionPtr copy) {
  copy->progress().left_session();
  const auto turn = co_await comparisons_.turn();
  const auto compared = co_await compare_keys(host_, *source_, *copy);
  if (!compared) co_return retry(copy, compared.error());
  add(copy);
  pauses_.notify();
}

}  // namespace muir::server
