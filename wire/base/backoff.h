#pragma once

#include <chrono>

namespace muir {

// The pauses between the attempts of an operation.  They double up to a limit.  Each is shortened at random by up to a
// fifth, so that tasks that have failed together do not try again together.
class Backoff {
 public:
  Backoff(std::chrono::milliseconds first, std::chrono::milliseconds max) : first_(first), max_(max), length_(first) {}

  std::chrono::milliseconds next();
  void reset() { length_ = first_; }

  // Returns the next pause without its jitter.
  std::chrono::milliseconds length() const { return length_; }

 private:
  std::chrono::milliseconds first_;
  std::chrono::milliseconds max_;
  std::chrono::milliseconds length_;
};

}  // namespace muir
