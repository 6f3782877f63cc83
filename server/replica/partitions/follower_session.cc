#include "server/replica/partitions/follower_session.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

namespace muir::server {

void FollowerSession::add(const PartitionKey& key, const Wanted& wanted, std::int32_t bytes_max,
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
}

// The leader fills its response in this order.  Without a session it cannot rotate the partitions, so those that got
// records last go to the end here.
void FollowerSession::write_all(const Partitions& wanted, std::int32_t bytes_max, wire::FetchRequest& request) {
  std::erase_if(last_turns_, [&wanted](const auto& entry) { return !wanted.contains(entry.first); });
  std::vector<std::pair<std::uint64_t, PartitionKey>> order;
  order.reserve(wanted.size());
  for (const auto& [key, one] : wanted) {
    const auto turn = last_turns_.find(key);
    order.emplace_back(turn == last_turns_.end() ? 0 : turn->second, key);
  }
  std::sort(order.begin(), order.end());
  for (const auto& [turn, key] : order) add(key, wanted.at(key), bytes_max, request);
}

void FollowerSession::got_records(const PartitionKey& key) {
  if (is_full_) last_turns_[key] = ++turns_;
}

void FollowerSession::write(const Partitions& wanted, std::int32_t partition_bytes_max, wire::FetchRequest& request) {
  request.session_id = id_;
  request.session_epoch = epoch_;
  const auto before = std::exchange(sent_, {});
  is_full_ = epoch_ == 0;
  for (const auto& [key, one] : wanted) {
    const auto known = before.find(key);
    const bool has_changed = known == before.end() || known->second != one.position;
    if (!is_full_ && has_changed) add(key, one, partition_bytes_max, request);
    sent_.emplace(key, one.position);
  }
  if (is_full_) return write_all(wanted, partition_bytes_max, request);
  for (const auto& [key, position] : before) {
    if (wanted.contains(key)) continue;
    if (request.forgotten_topics_data.empty() || request.forgotten_topics_data.back().topic_id != key.topic_id)
      request.forgotten_topics_data.emplace_back().topic_id = key.topic_id;
    request.forgotten_topics_data.back().partitions.push_back(key.partition.value);
  }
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
