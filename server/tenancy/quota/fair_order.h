#pragma once

#include <chrono>
#include <cstdint>

#include <boost/intrusive/set.hpp>

namespace muir::server {

// Decides which tenant a saturated shard serves next: the one that has used the least time for its weight (start-time
// fair queueing).  A tenant that had nothing to do keeps a credit of at most kCreditMax.  So its next request goes
// first, but it cannot save up for a burst.
// Pure.  Owner: a TenantScheduler.
class FairOrder {
 public:
  static constexpr std::chrono::milliseconds kCreditMax{5};

  // The position of one tenant.  It must not be destroyed while it waits.
  class Member : public boost::intrusive::set_base_hook<> {
   public:
    bool is_waiting() const { return is_linked(); }
    bool operator<(const Member& other) const { return used_ < other.used_; }

    std::int64_t weight = 1;

   private:
    friend class FairOrder;
    long double used_ = 0;  // Nanoseconds divided by the weight.  A double would lose small steps after some months.
  };

  bool is_empty() const { return waiting_.empty(); }

  // Notes that the member has work.  Does nothing if it is waiting already.
  void add(Member& member);

  // Removes and returns the member whose turn it is.  The order is not empty.
  Member& take_next();

  // Counts time that the shard has spent for the member.  A negative time corrects an earlier estimate.
  void charge(Member& member, std::chrono::nanoseconds time);

  // Cancels the time that the member has had beyond its share.
  void forgive(Member& member);

 private:
  void move(Member& member, long double used);

  boost::intrusive::multiset<Member> waiting_;
  long double served_ = 0;  // The highest position at which a member got its turn.
};

}  // namespace muir::server
