#pragma once

#include <cstdint>
#include <utility>

namespace muir::simulation {

// From now on operator new returns the same addresses in each run.  The product orders some objects by address.
void begin_repeatable_heap();

// While it lives, operator new adds the size of each block to `*bytes`, and operator delete later subtracts it there.
// Null counts for nobody.  With AddressSanitizer, which has its own operators, nothing is counted.
class HeapAccount {
 public:
  explicit HeapAccount(std::int64_t* bytes) : outer_(std::exchange(current_, bytes)) {}
  HeapAccount(const HeapAccount&) = delete;
  HeapAccount& operator=(const HeapAccount&) = delete;
  ~HeapAccount() { current_ = outer_; }

  static std::int64_t* current() { return current_; }

 private:
  static std::int64_t* current_;
  std::int64_t* const outer_;
};

}  // namespace muir::simulation
