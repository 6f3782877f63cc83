#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace muir::server {

// The distribution of non-negative integers, in buckets that are at most a quarter wider than their lower bound.
// An empty histogram uses no heap memory.
class Histogram {
 public:
  void add(std::uint64_t value) {
    const std::size_t bucket = bucket_of(value);
    if (bucket >= counts_.size()) counts_.resize(bucket + 1);
    ++counts_[bucket];
    ++count_;
    sum_ += value;
  }

  Histogram& operator+=(const Histogram& other);
  // `earlier` is an earlier state of this histogram.
  Histogram& operator-=(const Histogram& earlier);

  std::uint64_t count() const { return count_; }
  std::uint64_t sum() const { return sum_; }

  // Returns how many values are at most `limit`.  Exact if `limit` is a power of two.
  std::uint64_t count_up_to(std::uint64_t limit) const;

  // Returns the upper bound of the bucket that holds the quantile, or zero if there are no values.
  std::uint64_t quantile(double fraction) const;

 private:
  static constexpr std::uint64_t kExactMax = 8;  // Values up to here have a bucket each.

  static std::size_t bucket_of(std::uint64_t value) {
    if (value <= kExactMax) return value;
    const std::uint64_t shift = std::bit_width(value - 1) - 3;
    return 4 * shift + ((value - 1) >> shift) + 1;
  }
  static std::uint64_t upper_bound_of(std::size_t bucket);

  std::vector<std::uint64_t> counts_;
  std::uint64_t count_ = 0;
  std::uint64_t sum_ = 0;
};

}  // namespace muir::server
