#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <random>
#include <set>
#include <utility>

#include "wire/base/clock.h"

namespace muir::simulation {

using std::chrono::milliseconds;

// The time of a simulated cluster, and the messages between its machines.  Everything random comes from one seed.
// Owner: the Cluster.
class Network {
 public:
  explicit Network(std::uint64_t seed) : random_(seed) {}

  const ManualClock& clock() const { return clock_; }

  std::uint64_t random() { return random_(); }
  std::size_t below(std::size_t end) { return random_() % end; }
  bool chance(std::size_t percent) { return below(100) < percent; }
  milliseconds between(int min_ms, int max_ms) {
    const int choices = max_ms - min_ms + 1;
    return milliseconds{min_ms + static_cast<int>(below(static_cast<std::size_t>(choices)))};
  }

  // Calls `work` after this time.
  void after(milliseconds time, std::function<void()> work) { events_.emplace(clock_.now() + time, std::move(work)); }

  // Calls `arrive` when a message has reached the other machine.  If the network has faults, this may be late, twice,
  // or never.
  void send(std::size_t from, std::size_t to, const std::function<void()>& arrive) {
    if (cuts_.contains({from, to}) || (is_unreliable_ && chance(3))) return;
    after(latency(), arrive);
    if (is_unreliable_ && chance(3)) after(latency(), arrive);
  }

  // Loses the messages of one direction.
  void cut(std::size_t from, std::size_t to) { cuts_.insert({from, to}); }
  void set_is_unreliable(bool is_unreliable) { is_unreliable_ = is_unreliable; }
  void heal() {
    cuts_.clear();
    is_unreliable_ = false;
  }

  // Moves the clock to the next event, at most by `time_max`, and does what is due.
  void step(milliseconds time_max) {
    milliseconds time = time_max;
    if (!events_.empty()) time = std::chrono::ceil<milliseconds>(events_.begin()->first - clock_.now());
    clock_.advance(std::clamp(time, milliseconds{1}, time_max));
    while (!events_.empty() && events_.begin()->first <= clock_.now()) {
      const auto work = std::move(events_.begin()->second);
      events_.erase(events_.begin());
      work();
    }
  }

  void clear() { events_.clear(); }

 private:
  milliseconds latency() { return is_unreliable_ && chance(10) ? between(10, 400) : between(1, 4); }

  ManualClock clock_;
  std::mt19937_64 random_;
  std::multimap<Instant, std::function<void()>> events_;
  std::set<std::pair<std::size_t, std::size_t>> cuts_;
  bool is_unreliable_ = false;
};

}  // namespace muir::simulation
