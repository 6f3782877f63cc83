#include "wire/base/backoff.h"

#include <cstdint>
#include <random>
#include <utility>

namespace muir {

std::chrono::milliseconds Backoff::next() {
  thread_local std::minstd_rand random{std::random_device{}()};  // The simulation replaces the device.
  if (length_.count() <= 0) return {};
  const auto pause = std::exchange(length_, length_ > max_ / 2 ? max_ : 2 * length_);
  return pause - std::chrono::milliseconds{std::uniform_int_distribution<std::int64_t>(0, pause.count() / 5)(random)};
}

}  // namespace muir
