#include "server/replica/following/follower_session.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

namespace muir::server {
namespace {

void add_partition(const PartitionKey& key, const FollowerSession::Wanted& wanted, std::int32_t bytes_max,
                   wire::FetchRequest& request) {
  if (request.topics.empty() || request.topics.back().topic_id != key.topic_id) {
    auto& topic = request.topics.emplace_back();
    topic.topic = wanted.topic.name;
    topic.topic_id = key.topic_id;
  }
  auto& partition = request.topics.back().partitions.emplace_back();
  partition.partition = key.partition.value;
  partition.current_leader_epoch = wanted.position.leader_epoch.value;
  partition.fetch_offset = wanted.position.fetch_offset.value;
  partition.last_fetched_epoch = wanted.position.last_fetched_epoch.value;
  partition.log_start_offset = wanted.position.log_start_offset.value;
  partition.partition_max_bytes = bytes_max;
  if (wanted.position.high_watermark) partition.high_watermark = wanted.position.high_watermark->value;
}

void add_forgotten(const PartitionKey& key, wire::FetchRequest& request) {
  auto& topics = request.forgotten_topics_data;
  if (topics.empty() || topics.back().topic_id != key.topic_id) topics.emplace_back().topic_id = key.topic_id;
  topics.back().partitions.push_back(key.partition.value);
}

}  // namespace

void FollowerSession::want(const PartitionKey& key, const Wanted& wanted) {
  wanted_[key] = wanted;
  changed_.insert(key);
}

void FollowerSession::drop(const PartitionKey& key) {
  wanted_.erase(key);
  last_turns_.erase(key);
  if (sent_.contains(key))
    changed_.insert(key);
  else
    changed_.erase(key);
}

// The leader fills its response in this order.  Without a session it cannot rotate the partitions, so those that got
// records last go to the end here.
void FollowerSession::write_all(std::int32_t bytes_max, wire::FetchRequest& request) {
  std::vector<std::pair<std::uint64_t, PartitionKey>> order;
  order.reserve(wanted_.size());
  for (const auto& [key, one] : wanted_) {
    const auto turn = last_turns_.find(key);
    order.emplace_back(turn == last_turns_.end() ? 0 : turn->second, key);
  }
  std::sort(order.begin(), order.end());
  for (const auto& [turn, key] : order) add_partition(key, wanted_.at(key), bytes_max, request);
}

void FollowerSession::got_records(const PartitionKey& key) {
  if (is_full_) last_turns_[key] = ++turns_;
}

void FollowerSession::write(std::int32_t partition_bytes_max, wire::FetchRequest& request) {
  request.session_id = id_;
  request.session_epoch = epoch_;
  is_full_ = epoch_ == 0;
  for (const PartitionKey& key : std::exchange(changed_, {})) {
    const auto wanted = wanted_.find(key);
    if (wanted == wanted_.end()) {
      sent_.erase(key);
      if (!is_full_) add_forgotten(key, request);
      continue;
    }
    const FollowPosition& position = wanted->second.position;
    const auto [sent, is_new] = sent_.try_emplace(key, position);
    if (!is_new && std::exchange(sent->second, position) == position) continue;
    if (!is_full_) add_partition(key, wanted->second, partition_bytes_max, request);
  }
  if (is_full_) write_all(partition_bytes_max, request);
}

void FollowerSession::accepted(std::int32_t session_id) {
  if (session_id == 0) return reset();
  id_ = session_id;
  epoch_ = epoch_ == std::numeric_limits<std::int32_t>::max() ? 1 : epoch_ + 1;
}

void FollowerSession::reset() { epoch_ = 0; }

const FollowPosition* FollowerSession::sent(const PartitionKey& key) const {
  const auto found = sent_.find(key);
  return found == sent_.end() ? nullptr : &found->second;
}

}  // namespace muir::server
