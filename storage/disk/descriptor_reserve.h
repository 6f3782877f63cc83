#pragma once

#include <chrono>
#include <cstddef>

#include "wire/base/result.h"

namespace muir::storage {

// Returns whether the process or the system has no file descriptor left (EMFILE, ENFILE).
bool is_out_of_descriptors(const Error& error);

// Descriptors that a node keeps for its files, so that connections cannot take the last ones.  A sync or a truncation
// that fails halfway takes its log directory offline.  So a call that lacks a descriptor uses one of the reserve, and
// waits if the reserve is empty (ADR 070).
// There is one reserve for the process.  Any thread may use it.  Without keep() it is empty, and no call waits.
class DescriptorReserve {
 public:
  static constexpr std::chrono::milliseconds kRetryInterval{20};

  // Sets the size of the reserve, and fills it as far as possible.  0 ends its use.
  static void keep(std::size_t count);

  // Lets calls fail that still lack a descriptor after this time, so that the process can stop.
  static void stop_waiting_after(std::chrono::milliseconds time);

  // Replaces the descriptors that were used.  Returns whether the reserve is full.  While it is not, the caller must
  // not take a descriptor that it keeps for long.
  static bool refill();

  // Closes one descriptor.  Returns false if there is none.
  static bool release_one();

  // Returns whether a call that has failed with `error` is to be repeated after kRetryInterval.
  static bool may_wait_after(const Error& error);
};

}  // namespace muir::storage
