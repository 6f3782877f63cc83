#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include "wire/base/bytes.h"
#include "wire/base/clock.h"

namespace muir::server {

// Limits the wrong passwords for each user name, whether or not that user exists.  An address from which the user has
// logged in has its own allowance, so guesses from other addresses do not lock the user out.  Its memory is fixed.
// Used from every thread.
class GuessLimiter {
 public:
  static constexpr std::chrono::milliseconds kInterval{100};
  static constexpr int kBurst = 30;

  struct Attempt {
    std::uint64_t login = 0;  // The hash of the name and the address.
    std::size_t slot = 0;
  };

  GuessLimiter();

  // Counts an attempt as wrong until succeeded() is called.  Returns nothing if the password must not be checked now.
  std::optional<Attempt> begin(std::string_view name, std::string_view peer, Instant now);
  void succeeded(const Attempt& attempt);

 private:
  static constexpr std::size_t kSlots = 16'384;

  std::uint64_t hash_of(std::string_view name, std::string_view peer) const;

  const OwnedBytes key_;  // Keeps clients from choosing names that share a slot.
  std::mutex mutex_;
  std::vector<std::uint64_t> known_logins_;
  std::vector<Instant> paid_;  // When a slot has its whole burst again.  The second half is for known logins.
};

}  // namespace muir::server
