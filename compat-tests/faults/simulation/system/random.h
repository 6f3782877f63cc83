#pragma once

#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <string_view>

namespace muir::simulation {

using Duration = std::chrono::nanoseconds;

// A stream of pseudo-random numbers (SplitMix64) that is the same with every compiler and library.
class Random {
 public:
  explicit Random(std::uint64_t seed) : state_(seed) {}

  // Returns an independent stream.  It does not advance this one, so a new user of numbers does not change the others.
  Random branch(std::string_view purpose, std::uint64_t number = 0) const {
    Random mixed(state_);
    for (const char letter : purpose) mixed.state_ = mixed.next() + static_cast<unsigned char>(letter);
    mixed.state_ = mixed.next() + number;
    return Random(mixed.next());
  }

  std::uint64_t next() {
    std::uint64_t value = state_ += 0x9e3779b97f4a7c15;
    value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
    value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
    return value ^ (value >> 31);
  }

  std::size_t below(std::size_t bound) { return next() % bound; }
  bool percent(std::size_t chance) { return below(100) < chance; }

  // Both bounds are included.
  int between(int low, int high) { return low + static_cast<int>(below(static_cast<std::size_t>(high - low) + 1)); }
  Duration between(Duration low, Duration high) {
    return low + Duration(below(static_cast<std::size_t>((high - low).count()) + 1));
  }

  template <class T>
  T one_of(std::initializer_list<T> values) {
    return *(values.begin() + below(values.size()));
  }
  // Returns an element of a container that is not empty.
  template <class Container>
  auto& pick(Container& values) {
    return *std::next(values.begin(), static_cast<std::ptrdiff_t>(below(values.size())));
  }

 private:
  std::uint64_t state_;
};

}  // namespace muir::simulation
