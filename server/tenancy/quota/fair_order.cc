#include "server/tenancy/quota/fair_order.h"

#include <algorithm>

namespace muir::server {
namespace {

long double per_weight(std::chrono::nanoseconds time, const FairOrder::Member& member) {
  return static_cast<long double>(time.count()) / static_cast<long double>(member.weight);
}

}  // namespace

void FairOrder::add(Member& member) {
  if (member.is_waiting()) return;
  member.used_ = std::max(member.used_, served_ - per_weight(kCreditMax, member));
  waiting_.insert(member);
}

FairOrder::Member& FairOrder::take_next() {
  Member& member = *waiting_.begin();
  waiting_.erase(waiting_.begin());
  served_ = std::max(served_, member.used_);
  return member;
}

void FairOrder::charge(Member& member, std::chrono::nanoseconds time) {
  move(member, member.used_ + per_weight(time, member));
}

void FairOrder::forgive(Member& member) { move(member, std::min(member.used_, served_)); }

void FairOrder::move(Member& member, long double used) {
  const bool is_waiting = member.is_waiting();
  if (is_waiting) waiting_.erase(waiting_.iterator_to(member));
  member.used_ = used;
  if (is_waiting) waiting_.insert(member);
}

}  // namespace muir::server
