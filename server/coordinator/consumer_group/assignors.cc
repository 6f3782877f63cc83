#include "server/coordinator/consumer_group/assignors.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <numeric>
#include <queue>
#include <unordered_map>
#include <utility>

namespace muir::server::consumer {
namespace {

using MemberIndex = AssignorInput::MemberIndex;

std::vector<Partitions> assign_ranges(const AssignorInput& input) {
  std::vector<Partitions> result(input.previous.size());
  for (const AssignorInput::Topic& topic : input.topics) {
    const std::vector<MemberIndex>& members = input.subscriber_lists[topic.subscribers];
    std::size_t next = 0;
    for (std::size_t i = 0; next < topic.partitions; ++i) {
      const std::size_t size = topic.partitions / members.size() + (i < topic.partitions % members.size() ? 1 : 0);
      for (const std::size_t end = next + size; next < end; ++next) {
        result[members[i]].push_back({topic.id, PartitionId{static_cast<std::int32_t>(next)}});
      }
    }
  }
  return result;
}

// One run of the assignor `uniform`.  The load of a member is the number of its partitions.
class UniformAssignment {
 public:
  explicit UniformAssignment(const AssignorInput& input) : input_(input), loads_(input.previous.size()) {
    for (const AssignorInput::Topic& topic : input.topics) owners_.emplace_back(topic.partitions, kNoOwner);
  }

  std::vector<Partitions> compute() {
    for (MemberIndex member = 0; member < input_.previous.size(); ++member) keep_previous(member);
    if (input_.subscriber_lists.size() == 1) {
      apply_quotas(input_.subscriber_lists.front());
    } else {
      balance_topics();
    }
    return by_member();
  }

 private:
  static constexpr MemberIndex kNoOwner = std::numeric_limits<MemberIndex>::max();
  // Limits the time for long chains of overlapping subscriptions.  The next rebalance continues from the result.
  static constexpr int kPassesMax = 32;

  using Loaded = std::pair<std::size_t, MemberIndex>;
  using LeastLoaded = std::priority_queue<Loaded, std::vector<Loaded>, std::greater<>>;

  const std::vector<MemberIndex>& subscribers_of(std::size_t topic) const {
    return input_.subscriber_lists[input_.topics[topic].subscribers];
  }

  void set_owner(MemberIndex& owner, MemberIndex member) {
    if (owner != kNoOwner) --loads_[owner];
    owner = member;
    if (owner != kNoOwner) ++loads_[owner];
  }

  void keep_previous(MemberIndex member) {
    if (input_.previous[member] == nullptr) return;
    for (const auto& [topic_id, index] : *input_.previous[member]) {
      const auto found = std::ranges::lower_bound(input_.topics, topic_id, {}, &AssignorInput::Topic::id);
      const auto partition = static_cast<std::size_t>(index.value);
      if (found == input_.topics.end() || found->id != topic_id || partition >= found->partitions) continue;
      const auto topic = static_cast<std::size_t>(found - input_.topics.begin());
      MemberIndex& owner = owners_[topic][partition];
      if (owner == kNoOwner && std::ranges::binary_search(subscribers_of(topic), member)) set_owner(owner, member);
    }
  }

  // Returns the final load of each member.  The remainder goes first to members that have more partitions already.
  std::vector<std::size_t> quotas_of(const std::vector<MemberIndex>& members) const {
    std::size_t total = 0;
    for (const AssignorInput::Topic& topic : input_.topics) total += topic.partitions;
    const std::size_t base = total / members.size();
    std::size_t remainder = total % members.size();
    std::vector<std::size_t> quotas(loads_.size(), base);
    for (const bool has_more : {true, false}) {
      for (const MemberIndex member : members) {
        if (remainder == 0 || (loads_[member] > base) != has_more) continue;
        ++quotas[member];
        --remainder;
      }
    }
    return quotas;
  }

  // Balances members that all read the same topics, with the fewest possible moves.
  void apply_quotas(const std::vector<MemberIndex>& members) {
    const std::vector<std::size_t> quotas = quotas_of(members);
    std::vector<std::size_t> kept(loads_.size());
    auto taker = members.begin();
    for (std::vector<MemberIndex>& topic : owners_) {
      for (MemberIndex& owner : topic) {
        if (owner != kNoOwner && ++kept[owner] <= quotas[owner]) continue;
        while (loads_[*taker] >= quotas[*taker]) ++taker;
        set_owner(owner, *taker);
      }
    }
  }

  // Balances members that read different topics, until no partition can move to a member that has two fewer.
  void balance_topics() {
    std::vector<std::size_t> topics(owners_.size());
    std::iota(topics.begin(), topics.end(), 0);
    // Topics with few subscribers leave little choice, so they come first.
    std::ranges::stable_sort(topics, {}, [this](std::size_t topic) { return subscribers_of(topic).size(); });
    for (const std::size_t topic : topics) assign_free_partitions(topic);
    bool has_moved = true;
    for (int pass = 0; has_moved && pass < kPassesMax; ++pass) {
      has_moved = false;
      for (const std::size_t topic : topics) {
        if (is_balanced(topic)) continue;
        balance(topic);
        has_moved = true;
      }
    }
  }

  LeastLoaded least_loaded(std::size_t topic) const {
    std::vector<Loaded> members;
    members.reserve(subscribers_of(topic).size());
    for (const MemberIndex member : subscribers_of(topic)) members.emplace_back(loads_[member], member);
    return LeastLoaded({}, std::move(members));
  }

  void give(MemberIndex& owner, LeastLoaded& takers) {
    const MemberIndex taker = takers.top().second;
    takers.pop();
    set_owner(owner, taker);
    takers.emplace(loads_[taker], taker);
  }

  void assign_free_partitions(std::size_t topic) {
    if (std::ranges::find(owners_[topic], kNoOwner) == owners_[topic].end()) return;
    LeastLoaded takers = least_loaded(topic);
    for (MemberIndex& owner : owners_[topic]) {
      if (owner == kNoOwner) give(owner, takers);
    }
  }

  bool is_balanced(std::size_t topic) const {
    std::size_t most = 0;
    for (const MemberIndex owner : owners_[topic]) most = std::max(most, loads_[owner]);
    return std::ranges::none_of(subscribers_of(topic), [&](MemberIndex member) { return loads_[member] + 2 <= most; });
  }

  void balance(std::size_t topic) {
    std::unordered_map<MemberIndex, std::vector<MemberIndex*>> held;
    for (MemberIndex& owner : owners_[topic]) held[owner].push_back(&owner);
    std::priority_queue<Loaded> givers;
    for (const auto& [member, partitions] : held) givers.emplace(loads_[member], member);
    LeastLoaded takers = least_loaded(topic);
    while (!givers.empty() && givers.top().first >= takers.top().first + 2) {
      const MemberIndex giver = givers.top().second;
      givers.pop();
      std::vector<MemberIndex*>& partitions = held[giver];
      give(*partitions.back(), takers);
      partitions.pop_back();
      if (!partitions.empty()) givers.emplace(loads_[giver], giver);
    }
  }

  std::vector<Partitions> by_member() const {
    std::vector<Partitions> result(loads_.size());
    for (std::size_t topic = 0; topic < owners_.size(); ++topic) {
      std::int32_t index = 0;
      for (const MemberIndex owner : owners_[topic])
        result[owner].push_back({input_.topics[topic].id, PartitionId{index++}});
    }
    return result;
  }

  const AssignorInput& input_;
  std::vector<std::vector<MemberIndex>> owners_;  // By topic and partition.
  std::vector<std::size_t> loads_;                // By member.
};

}  // namespace

std::string_view name_of(Assignor assignor) { return assignor == Assignor::uniform ? "uniform" : "range"; }

std::optional<Assignor> find_assignor(std::string_view name) {
  for (const Assignor assignor : {Assignor::uniform, Assignor::range}) {
    if (name == name_of(assignor)) return assignor;
  }
  return std::nullopt;
}

std::vector<Partitions> assign(Assignor assignor, const AssignorInput& input) {
  return assignor == Assignor::range ? assign_ranges(input) : UniformAssignment(input).compute();
}

}  // namespace muir::server::consumer
