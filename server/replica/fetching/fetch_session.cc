#include "server/replica/fetching/fetch_session.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <boost/container/small_vector.hpp>

namespace muir::server {
namespace {

bool is_news(const FetchSession::CachedPartition& cached, const FetchAnswerMark& answer) {
  return answer.must_tell || cached.high_watermark != answer.high_watermark ||
         cached.log_start_offset != answer.log_start_offset;
}

}  // namespace

std::int32_t next_fetch_epoch(std::int32_t epoch) {
  if (epoch < 0) return kFinalFetchEpoch;
  return epoch == std::numeric_limits<std::int32_t>::max() ? 1 : epoch + 1;
}

std::size_t session_bytes_of(const FetchTarget& target) {
  constexpr std::size_t kNodeBytes = 384;  // In the session, and its watch.
  return kNodeBytes + 2 * target.topic.name.size();
}

FetchSession::CachedPartition& FetchSession::add(const FetchPartition& wanted, FetchSlotId slot) {
  next_slot_ = std::max(next_slot_, slot + 1);
  slots_.emplace(wanted.target, slot);
  partition_bytes_ += session_bytes_of(wanted.target);
  active_.push_back(slot);
  CachedPartition& cached = partitions_[slot];
  cached.wanted = wanted;
  cached.wanted.slot = slot;
  cached.wanted.turn = next_turn_++;
  return cached;
}

std::vector<FetchSlotId> FetchSession::update(std::span<const FetchPartition> wanted,
                                              std::span<const FetchTarget> forgotten) {
  for (const FetchPartition& partition : wanted) {
    const auto found = slots_.find(partition.target);
    if (found == slots_.end()) {
      add(partition, next_slot_);
      continue;
    }
    CachedPartition& cached = partitions_.at(found->second);
    FetchPartition before = std::exchange(cached.wanted, partition);
    cached.wanted.target = std::move(before.target);  // active() resolves its name.
    cached.wanted.slot = before.slot;
    cached.wanted.turn = before.turn;
    wake(cached);
  }
  std::vector<FetchSlotId> removed;
  for (const FetchTarget& target : forgotten) {
    const auto slot = slots_.extract(target);
    if (slot.empty()) continue;
    partition_bytes_ -= session_bytes_of(partitions_.extract(slot.mapped()).mapped().wanted.target);
    removed.push_back(slot.mapped());
  }
  // The buckets of partitions that were removed count for no tenant.
  if (!removed.empty() && slots_.bucket_count() / 8 > slots_.size()) {
    slots_.rehash(0);
    partitions_.rehash(0);
  }
  return removed;
}

void FetchSession::open(const FetchPartition& wanted, const FetchAnswerMark& told) {
  if (slots_.contains(wanted.target)) return;
  CachedPartition& cached = add(wanted, wanted.slot);
  cached.high_watermark = told.high_watermark;
  cached.log_start_offset = told.log_start_offset;
  cached.is_idle = told.is_idle;
}

void FetchSession::wake(CachedPartition& cached) {
  if (std::exchange(cached.is_idle, false)) active_.push_back(cached.wanted.slot);
}

const FetchPartition* FetchSession::wake(FetchSlotId slot) {
  const auto found = partitions_.find(slot);
  if (found == partitions_.end()) return nullptr;
  wake(found->second);
  return &found->second.wanted;
}

void FetchSession::wake_all() {
  for (auto& [slot, cached] : partitions_) wake(cached);
}

std::vector<FetchPartition> FetchSession::active(const TopicNameOf& topic_name_of) {
  boost::container::small_vector<FetchPartition*, 16> in_order;
  for (const FetchSlotId slot : active_) {
    const auto found = partitions_.find(slot);
    if (found != partitions_.end() && !found->second.is_idle) in_order.push_back(&found->second.wanted);
  }
  active_.clear();
  std::ranges::sort(in_order, {}, &FetchPartition::turn);
  in_order.erase(std::unique(in_order.begin(), in_order.end()), in_order.end());

  std::vector<FetchPartition> active;
  active.reserve(in_order.size());
  for (FetchPartition* wanted : in_order) {
    // A name stays after the deletion of its topic.  That can be undeleted under another.
    const bool may_have_failed = topic_name_of && partitions_.at(wanted->slot).high_watermark == kNoOffset;
    if (uses_topic_ids_ && (wanted->target.topic.name.empty() || may_have_failed)) {
      partition_bytes_ -= session_bytes_of(wanted->target);
      if (StoredTopic name = topic_name_of(wanted->target.topic_id); !name.name.empty())
        wanted->target.topic = std::move(name);
      partition_bytes_ += session_bytes_of(wanted->target);
    }
    active.push_back(*wanted);
    active_.push_back(wanted->slot);
  }
  return active;
}

bool FetchSession::would_tell(const FetchTarget& target, const FetchAnswerMark& answer) const {
  const auto found = slots_.find(target);
  return found != slots_.end() && is_news(partitions_.at(found->second), answer);
}

bool FetchSession::tell(const FetchTarget& target, const FetchAnswerMark& answer) {
  const auto found = slots_.find(target);
  if (found == slots_.end()) return false;
  CachedPartition& cached = partitions_.at(found->second);
  const bool must_tell = is_news(cached, answer);
  cached.high_watermark = answer.has_error ? kNoOffset : answer.high_watermark;
  cached.log_start_offset = answer.log_start_offset;
  cached.is_idle = answer.is_idle;
  if (answer.has_records) cached.wanted.turn = next_turn_++;
  return must_tell;
}

std::unique_ptr<FetchWatches> FetchSession::take_watches(const FetchView& view) {
  if (view != view_) watches_.reset();
  return std::move(watches_);
}

void FetchSession::keep_watches(std::unique_ptr<FetchWatches> watches, FetchView view) {
  watches_ = std::move(watches);
  view_ = std::move(view);
}

}  // namespace muir::server
