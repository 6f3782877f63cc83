#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <limits>
#include <memory>
#include <utility>

namespace muir::server {

// One shard's use of a memory limit of the process.  Half of the limit is reserved for the shards in equal parts, and
// any of them may borrow from the other half.  So one shard can use half of the limit however many there are, and
// writes no shared variable within its reserve (ADR 102).
// Owner: an object of one shard; used only on that shard.
class LimitPart {
 public:
  // What the parts of one limit have borrowed together.
  using Borrowed = std::atomic<std::int64_t>;

  // `bytes_max` of 0 is no limit.  The parts of one limit get the same arguments, or are copies of an unused one.
  explicit LimitPart(std::int64_t bytes_max, std::size_t shards = 1,
                     std::shared_ptr<Borrowed> borrowed = std::make_shared<Borrowed>())
      : reserved_(bytes_max > 0 ? std::max<std::int64_t>(1, bytes_max / 2 / static_cast<std::int64_t>(shards))
                                : std::numeric_limits<std::int64_t>::max()),
        lendable_(std::max<std::int64_t>(0, bytes_max - bytes_max / 2)),
        borrowed_(std::move(borrowed)) {}

  // Counts `bytes`, which may be negative, also beyond the limit.
  void add(std::int64_t bytes) {
    const std::int64_t before = own_debt();
    used_ += bytes;
    if (own_debt() != before) borrowed_->fetch_add(own_debt() - before, std::memory_order_relaxed);
  }

  // Makes this a part of the limit that has `borrowed`.  It has not borrowed yet.
  void join(std::shared_ptr<Borrowed> borrowed) { borrowed_ = std::move(borrowed); }

  // Returns how much more this shard may use.  It is negative only while this shard borrows.
  std::int64_t free() const {
    const std::int64_t unlent = lendable_ - borrowed_->load(std::memory_order_relaxed);
    return used_ > reserved_ ? unlent : reserved_ - used_ + std::max<std::int64_t>(0, unlent);
  }

  std::int64_t used() const { return used_; }
  bool has_reserve_left() const { return used_ < reserved_; }
  bool would_borrow(std::int64_t bytes) const { return used_ + bytes > reserved_; }
  bool is_full() const { return !has_reserve_left() && free() <= 0; }
  bool do_others_borrow() const { return borrowed_->load(std::memory_order_relaxed) > own_debt(); }

 private:
  std::int64_t own_debt() const { return std::max<std::int64_t>(0, used_ - reserved_); }

  const std::int64_t reserved_;
  const std::int64_t lendable_;
  std::shared_ptr<Borrowed> borrowed_;
  std::int64_t used_ = 0;
};

}  // namespace muir::server
