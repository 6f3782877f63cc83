#include "server/runtime/metrics/histogram.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace muir::server {

std::uint64_t Histogram::upper_bound_of(std::size_t bucket) {
  if (bucket <= kExactMax) return bucket;
  if (bucket == bucket_of(std::numeric_limits<std::uint64_t>::max())) return std::numeric_limits<std::uint64_t>::max();
  return std::uint64_t{(bucket - 1) % 4 + 5} << ((bucket - 1) / 4 - 1);
}

Histogram& Histogram::operator+=(const Histogram& other) {
  counts_.resize(std::max(counts_.size(), other.counts_.size()));
  for (std::size_t i = 0; i < other.counts_.size(); ++i) counts_[i] += other.counts_[i];
  count_ += other.count_;
  sum_ += other.sum_;
  return *this;
}

Histogram& Histogram::operator-=(const Histogram& earlier) {
  counts_.resize(std::max(counts_.size(), earlier.counts_.size()));
  for (std::size_t i = 0; i < earlier.counts_.size(); ++i) counts_[i] -= earlier.counts_[i];
  count_ -= earlier.count_;
  sum_ -= earlier.sum_;
  return *this;
}

std::uint64_t Histogram::count_up_to(std::uint64_t limit) const {
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < counts_.size() && upper_bound_of(i) <= limit; ++i) count += counts_[i];
  return count;
}

std::uint64_t Histogram::quantile(double fraction) const {
  const auto rank = static_cast<std::uint64_t>(std::ceil(fraction * static_cast<double>(count_)));
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    seen += counts_[i];
    if (seen > 0 && seen >= rank) return upper_bound_of(i);
  }
  return 0;
}

}  // namespace muir::server
