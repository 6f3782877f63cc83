#include "server/client/balancer/planner.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <limits>
#include <set>

namespace muir::server::balancer {
namespace {

// Every step brings bytes closer to their tolerance, or brings leaders closer to theirs and leaves the bytes in it.  So
// the rounds end by themselves, usually after two.
constexpr int kRoundsMax = 100;

template <class Range>
bool contains(const Range& range, BrokerId id) {
  return std::ranges::find(range, id) != range.end();
}

// The movable partitions of a broker: their sizes, and their indexes in the planner.
using BySize = std::set<std::pair<std::int64_t, std::size_t>>;

struct OpenBroker {
  BrokerId id = -1;
  std::int64_t bytes = 0;
  std::int64_t capacity_bytes = std::numeric_limits<std::int64_t>::max();
  std::int64_t target_bytes = 0;
  std::int64_t leaders = 0;  // Preferred leaders.
  BySize held;
  BySize led;

  std::int64_t excess_bytes() const { return bytes - target_bytes; }
};

// What is evened out.
struct Measure {
  std::function<double(const OpenBroker&)> excess;  // Over the broker's share; negative below it.
  double tolerance = 0;
  double gap_min = 0;  // Two brokers that differ by no more than this count as equal.
};

class Planner {
 public:
  Planner(const ClusterLoad& load, const Tolerance& tolerance) : load_(load) {
    for (const auto& [id, broker] : load.brokers)
      if (broker.is_open) brokers_[id].id = id;
    for (const auto& [key, partition] : load.partitions) {
      partitions_.push_back({&key, &partition, partition.replicas});
      count(partitions_.size() - 1, 1);
    }
    if (!brokers_.empty()) set_targets(tolerance);
  }

  Plan plan() {
    for (int round = 0; round < kRoundsMax; ++round) {
      const bool has_moved_bytes = balance_bytes();
      if (!balance_leaders() && !has_moved_bytes) break;
    }
    Plan moves;
    for (const Partition& partition : partitions_) {
      const PartitionLoad& before = *partition.before;
      if (!is_movable(before)) continue;
      if (partition.is_changed() || before.leader != before.replicas.front())
        moves.push_back({*partition.key, before.replicas, partition.replicas, before.leader, before.size_bytes});
    }
    return moves;
  }

 private:
  struct Partition {
    const PartitionKey* key;
    const PartitionLoad* before;
    std::vector<BrokerId> replicas;

    bool is_changed() const { return replicas != before->replicas; }
  };
  using Transfer = bool (Planner::*)(OpenBroker& source, OpenBroker& destination);

  bool is_movable(const PartitionLoad& partition) const {
    return partition.is_movable && !partition.replicas.empty() &&
           std::ranges::all_of(partition.replicas, [this](BrokerId id) { return load_.brokers.contains(id); });
  }

  // Adds a partition to the totals of its brokers, or with `sign` -1 removes it.
  void count(std::size_t index, int sign) {
    const Partition& partition = partitions_[index];
    const BySize::value_type entry{partition.before->size_bytes, index};
    const auto update = [&, is_listed = sign > 0 && is_movable(*partition.before)](BySize& list) {
      is_listed ? void(list.insert(entry)) : void(list.erase(entry));
    };
    for (const BrokerId id : partition.replicas) {
      const auto broker = brokers_.find(id);
      if (broker == brokers_.end()) continue;
      broker->second.bytes += sign * entry.first;
      update(broker->second.held);
      if (id != partition.replicas.front()) continue;
      broker->second.leaders += sign;
      update(broker->second.led);
    }
  }

  // All brokers get the same share of the bytes, except those whose disks hold less.
  void set_targets(const Tolerance& tolerance) {
    std::vector<OpenBroker*> by_capacity;
    std::int64_t bytes = 0;
    std::int64_t leaders = 0;
    for (auto& [id, broker] : brokers_) {
      if (const auto room = load_.brokers.at(id).room_bytes) broker.capacity_bytes = broker.bytes + *room;
      bytes += broker.bytes;
      leaders += broker.leaders;
      by_capacity.push_back(&broker);
    }
    auto remaining = std::ssize(brokers_);
    const double share = tolerance.percent / 100.0;
    byte_tolerance_ = std::max(static_cast<double>(bytes) / static_cast<double>(remaining) * share,
                               static_cast<double>(tolerance.bytes_min));
    mean_leaders_ = static_cast<double>(leaders) / static_cast<double>(remaining);
    leader_tolerance_ = mean_leaders_ * share;
    std::ranges::stable_sort(by_capacity, {}, &OpenBroker::capacity_bytes);
    for (OpenBroker* broker : by_capacity) {
      broker->target_bytes = std::clamp<std::int64_t>(broker->capacity_bytes, 0, bytes / remaining--);
      bytes -= broker->target_bytes;
    }
  }

  // Repeats `transfer` between the two brokers that differ most and of which one is outside the tolerance.  Returns
  // whether anything was transferred.
  bool even_out(const Measure& measure, Transfer transfer) {
    std::set<std::pair<BrokerId, BrokerId>> exhausted;
    for (bool has_changed = false;;) {
      std::pair<OpenBroker*, OpenBroker*> widest{};
      double widest_gap = measure.gap_min;
      for (auto& [source_id, source] : brokers_) {
        const double above = measure.excess(source);
        for (auto& [destination_id, destination] : brokers_) {
          const double below = -measure.excess(destination);
          if (above + below <= widest_gap || std::max(above, below) <= measure.tolerance) continue;
          if (exhausted.contains({source_id, destination_id})) continue;
          widest = {&source, &destination};
          widest_gap = above + below;
        }
      }
      if (widest.first == nullptr) return has_changed;
      if ((this->*transfer)(*widest.first, *widest.second))
        has_changed = true;
      else
        exhausted.emplace(widest.first->id, widest.second->id);
    }
  }

  // Once it has begun, it continues to half of the tolerance, so that a little growth does not start the next plan.
  bool balance_bytes() {
    const auto excess = [](const OpenBroker& broker) { return static_cast<double>(broker.excess_bytes()); };
    if (!even_out({excess, byte_tolerance_, byte_tolerance_}, &Planner::move_bytes)) return false;
    even_out({excess, byte_tolerance_ / 2, byte_tolerance_}, &Planner::move_bytes);
    return true;
  }

  // Tries what copies no data first.
  bool balance_leaders() {
    const auto excess = [this](const OpenBroker& broker) {
      return static_cast<double>(broker.leaders) - mean_leaders_;
    };
    const Measure leaders{excess, leader_tolerance_, 1.5};  // A difference of one leader cannot be evened out.
    bool has_changed = even_out(leaders, &Planner::hand_over_leader);
    has_changed = even_out(leaders, &Planner::hand_over_along_chain) || has_changed;
    return has_changed || even_out(leaders, &Planner::move_leading_replica);
  }

  // Moves the partition whose size is closest to what brings one of the two brokers to its target.
  bool move_bytes(OpenBroker& source, OpenBroker& destination) {
    const std::int64_t gap = source.excess_bytes() - destination.excess_bytes();
    const std::int64_t needed = std::min(source.excess_bytes(), -destination.excess_bytes());
    // A partition of nearly the size of the gap would only reverse it, and a tiny one would not change it.
    const std::int64_t largest = std::min(gap - 1 - gap / 4, destination.capacity_bytes - destination.bytes);
    const std::int64_t smallest = gap / 100'000 + 1;
    const std::int64_t ideal = std::min(needed > 0 ? needed : gap / 2, largest);
    if (largest < smallest) return false;
    const auto fits = [&](const auto& entry) { return may_move(entry.second, source, destination); };
    const auto begin = source.held.lower_bound({smallest, 0});
    const auto middle = source.held.lower_bound({std::max(ideal, smallest), 0});
    const auto end = source.held.lower_bound({largest + 1, 0});
    const auto larger = std::find_if(middle, end, fits);
    const auto smaller = std::find_if(std::reverse_iterator(middle), std::reverse_iterator(begin), fits);
    const bool has_smaller = smaller.base() != begin;
    if (larger == end && !has_smaller) return false;
    const bool takes_smaller = larger == end || (has_smaller && ideal - smaller->first <= larger->first - ideal);
    move(takes_smaller ? smaller->second : larger->second, source, destination);
    return true;
  }

  // Prefers a partition that the plan changes anyway.
  bool hand_over_leader(OpenBroker& source, OpenBroker& destination) {
    std::optional<std::size_t> chosen;
    for (const auto& [size, index] : source.led) {
      if (!contains(partitions_[index].replicas, destination.id)) continue;
      if (!chosen || partitions_[index].is_changed()) chosen = index;
      if (partitions_[index].is_changed()) break;
    }
    if (chosen) make_leader(*chosen, destination.id);
    return chosen.has_value();
  }

  // Finds the shortest chain of brokers in which each leads a partition that the next one follows.
  bool hand_over_along_chain(OpenBroker& source, OpenBroker& destination) {
    std::map<BrokerId, std::size_t> reached_by;  // The partition that a broker would take over.
    for (std::deque<BrokerId> queue{source.id}; !queue.empty() && !reached_by.contains(destination.id);
         queue.pop_front()) {
      for (const auto& [size, index] : brokers_.at(queue.front()).led)
        for (const BrokerId id : partitions_[index].replicas)
          if (id != source.id && brokers_.contains(id) && reached_by.emplace(id, index).second) queue.push_back(id);
    }
    if (!reached_by.contains(destination.id)) return false;
    for (BrokerId id = destination.id; id != source.id;) {
      const std::size_t index = reached_by.at(id);
      make_leader(index, std::exchange(id, partitions_[index].replicas.front()));
    }
    return true;
  }

  // Moves the smallest partition that `source` leads, unless that takes the bytes of a broker out of the tolerance.
  bool move_leading_replica(OpenBroker& source, OpenBroker& destination) {
    const double slack =
        byte_tolerance_ + static_cast<double>(std::min(source.excess_bytes(), -destination.excess_bytes()));
    for (const auto& [size, index] : source.led) {
      if (size > destination.capacity_bytes - destination.bytes) break;
      if (size > 0 && static_cast<double>(size) > slack) break;
      if (!may_move(index, source, destination)) continue;
      move(index, source, destination);
      return true;
    }
    return false;
  }

  // The new replica must not share its rack with more replicas than the old one does.
  bool may_move(std::size_t index, const OpenBroker& source, const OpenBroker& destination) const {
    const std::vector<BrokerId>& replicas = partitions_[index].replicas;
    const auto others_in_rack_of = [&](const OpenBroker& broker) {
      const std::string& rack = load_.brokers.at(broker.id).rack;
      return std::ranges::count_if(replicas,
                                   [&](BrokerId id) { return id != source.id && load_.brokers.at(id).rack == rack; });
    };
    return !contains(replicas, destination.id) && others_in_rack_of(destination) <= others_in_rack_of(source);
  }

  void move(std::size_t index, const OpenBroker& source, const OpenBroker& destination) {
    count(index, -1);
    std::ranges::replace(partitions_[index].replicas, source.id, destination.id);
    count(index, 1);
  }

  void make_leader(std::size_t index, BrokerId id) {
    count(index, -1);
    std::vector<BrokerId>& replicas = partitions_[index].replicas;
    std::iter_swap(replicas.begin(), std::ranges::find(replicas, id));
    count(index, 1);
  }

  const ClusterLoad& load_;
  std::map<BrokerId, OpenBroker> brokers_;
  std::vector<Partition> partitions_;
  double byte_tolerance_ = 0;
  double mean_leaders_ = 0;
  double leader_tolerance_ = 0;
};

}  // namespace

std::vector<BrokerId> Move::added() const {
  std::vector<BrokerId> brokers = to;
  std::erase_if(brokers, [this](BrokerId id) { return contains(from, id); });
  return brokers;
}

Plan plan_balance(const ClusterLoad& load, const Tolerance& tolerance) { return Planner(load, tolerance).plan(); }

ClusterLoad after_plan(ClusterLoad load, const Plan& plan) {
  const auto take_room = [&load](const std::vector<BrokerId>& replicas, std::int64_t bytes) {
    for (const BrokerId id : replicas)
      if (load.brokers.contains(id) && load.brokers.at(id).room_bytes) *load.brokers.at(id).room_bytes -= bytes;
  };
  for (const Move& move : plan) {
    PartitionLoad& partition = load.partitions.at(move.partition);
    partition.replicas = move.to;
    partition.leader = move.to.front();
    take_room(move.from, -move.size_bytes);
    take_room(move.to, move.size_bytes);
  }
  return load;
}

std::map<BrokerId, BrokerTotals> totals_of(const ClusterLoad& load) {
  std::map<BrokerId, BrokerTotals> totals;
  for (const auto& [id, broker] : load.brokers) totals.try_emplace(id);
  for (const auto& [key, partition] : load.partitions) {
    for (const BrokerId id : partition.replicas) {
      const auto broker = totals.find(id);
      if (broker == totals.end()) continue;
      broker->second.bytes += partition.size_bytes;
      ++broker->second.replicas;
      if (id == partition.leader) ++broker->second.leaders;
    }
  }
  return totals;
}

}  // namespace muir::server::balancer
