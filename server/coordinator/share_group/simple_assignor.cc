#include "server/coordinator/share_group/simple_assignor.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace muir::server {
namespace {

// The assignment of one member while it is computed.
struct Receiver {
  const SharedPartitions* current = nullptr;
  SharedPartitions assigned;
  std::size_t count = 0;  // In the pool that is being distributed.
  std::size_t total = 0;  // In all pools.

  bool has(const Uuid& topic, std::int32_t partition) const {
    const auto found = assigned.find(topic);
    return found != assigned.end() && found->second.contains(partition);
  }
};

// Some partitions, and the members that subscribe to all of them.
class MemberPool {
 public:
  MemberPool(const SharedPartitions& partitions, std::vector<Receiver*> members) : members_(std::move(members)) {
    for (const auto& [topic, indexes] : partitions) {
      for (const std::int32_t index : indexes) sharers_[topic][index] = 0;
      size_ += indexes.size();
    }
  }

  void distribute() {
    if (size_ == 0 || members_.empty()) return;
    sharing_ = (members_.size() + size_ - 1) / size_;
    const std::size_t each = sharing_ * size_ / members_.size();
    std::size_t extras = sharing_ * size_ % members_.size();
    for (Receiver* const member : members_) {
      member->count = 0;
      keep(*member, each);
    }
    for (Receiver* const member : members_) {
      if (extras == 0) break;
      keep(*member, each + 1);
      if (member->count > each) --extras;
    }
    fill();
  }

 private:
  static void give(Receiver& member, const Uuid& topic, std::int32_t partition, std::size_t& sharers) {
    member.assigned[topic].insert(partition);
    ++member.count;
    ++member.total;
    ++sharers;
  }

  // Gives a member its current partitions again, until it has `count_max`.
  void keep(Receiver& member, std::size_t count_max) {
    if (member.current == nullptr) return;
    // Walks the smaller map, so that many topics do not make this quadratic.
    const bool is_one_topic = sharers_.size() == 1;
    const auto [first, last] = is_one_topic ? member.current->equal_range(sharers_.begin()->first)
                                            : std::pair(member.current->begin(), member.current->end());
    for (auto topic = first; topic != last; ++topic) {
      const auto in_pool = sharers_.find(topic->first);
      if (in_pool == sharers_.end()) continue;
      for (const std::int32_t partition : topic->second) {
        if (member.count == count_max) return;
        const auto found = in_pool->second.find(partition);
        if (found != in_pool->second.end() && found->second < sharing_ && !member.has(topic->first, partition))
          give(member, topic->first, partition, found->second);
      }
    }
  }

  // Gives each partition that lacks members to those with the fewest partitions.
  void fill() {
    std::set<std::tuple<std::size_t, std::size_t, std::size_t>> by_load;  // Count, total, index in members_.
    for (std::size_t i = 0; i < members_.size(); ++i) by_load.emplace(members_[i]->count, members_[i]->total, i);
    for (auto& [topic, partitions] : sharers_) {
      for (auto& [partition, sharers] : partitions) {
        for (auto least = by_load.begin(); sharers < sharing_;) {
          const std::size_t index = std::get<2>(*least);
          Receiver& member = *members_[index];
          if (member.has(topic, partition)) {
            ++least;
            continue;
          }
          give(member, topic, partition, sharers);
          least = by_load.erase(least);
          by_load.emplace(member.count, member.total, index);
        }
      }
    }
  }

  const std::vector<Receiver*> members_;
  std::map<Uuid, std::map<std::int32_t, std::size_t>> sharers_;  // How many members have each partition.
  std::size_t size_ = 0;
  std::size_t sharing_ = 0;  // How many members each partition gets.
};

void distribute_together(const std::set<Uuid>& topics, SharedPartitions partitions, std::vector<Receiver>& receivers) {
  std::erase_if(partitions, [&topics](const auto& topic) { return !topics.contains(topic.first); });
  std::vector<Receiver*> all;
  all.reserve(receivers.size());
  for (Receiver& receiver : receivers) all.push_back(&receiver);
  MemberPool(partitions, std::move(all)).distribute();
}

void distribute_by_topic(const std::vector<ShareSubscriber>& members, const SharedPartitions& partitions,
                         std::vector<Receiver>& receivers) {
  std::map<Uuid, std::vector<Receiver*>> subscribers;
  for (std::size_t i = 0; i < members.size(); ++i) {
    for (const Uuid& topic : members[i].topics) subscribers[topic].push_back(&receivers[i]);
  }
  for (const auto& topic : partitions) MemberPool({topic}, std::move(subscribers[topic.first])).distribute();
}

}  // namespace

std::vector<SharedPartitions> assign_simple(const std::vector<ShareSubscriber>& members,
                                            const SharedPartitions& assignable) {
  if (members.empty()) return {};
  std::vector<Receiver> receivers(members.size());
  for (std::size_t i = 0; i < members.size(); ++i) receivers[i].current = members[i].current;
  const std::set<Uuid>& topics = members.front().topics;
  if (std::ranges::all_of(members, [&topics](const ShareSubscriber& member) { return member.topics == topics; })) {
    distribute_together(topics, assignable, receivers);
  } else {
    distribute_by_topic(members, assignable, receivers);
  }
  std::vector<SharedPartitions> assignments;
  assignments.reserve(receivers.size());
  for (Receiver& receiver : receivers) assignments.push_back(std::move(receiver.assigned));
  return assignments;
}

}  // namespace muir::server
