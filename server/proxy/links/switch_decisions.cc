#include "server/proxy/links/switch_decisions.h"

#include <utility>

namespace muir::server {
namespace {

// Returns the cluster that has the link of this generation, and to which it leads.
ProxySide home_of(const ProxyOrder& order) {
  return order.generation % 2 == 0 ? ProxySide::destination : ProxySide::upstream;
}

GateState gate_for(const ProxyOrder& order, GateState before) {
  const ProxySide home = home_of(order), source = other_side(home);
  const GateState stopped{before.side, GateMode::stopped}, promoted{home, GateMode::open};
  switch (order.phase) {
    case LinkPhase::watching:
      return {source, GateMode::watching};
    case LinkPhase::holding:
      return {source, GateMode::holding};
    case LinkPhase::promoting:
      return stopped;
    case LinkPhase::reversed:  // A proxy that has missed the promotion may have missed the way back too.
      return before == promoted ? promoted : stopped;
    default:
      return is_promoted_in(order.phase) ? promoted : GateState{source, GateMode::open};
  }
}

}  // namespace

bool SwitchDecisions::follows_polled() const { return is_registered_ && order_ && home_of(*order_) == polled_; }

void SwitchDecisions::poll(ProxySide side) {
  polled_ = side;
  version_ = -1;
}

// The reverse link does not exist yet.  This poll has registered the proxy for it.
SwitchDecisions::Heard SwitchDecisions::hear_older_generation() {
  is_registered_ = true;
  const GateState before = std::exchange(gate_, {home_of(*order_), GateMode::open});
  return before == gate_ ? Heard::nothing_new : Heard::new_phase;
}

SwitchDecisions::Heard SwitchDecisions::hear(const ProxyOrder& order) {
  primary_ = order.has_standby ? std::optional(polled_) : std::nullopt;
  if (order_ && order_->phase == LinkPhase::reversed && order.generation <= order_->generation) {
    version_ = order.version;
    return hear_older_generation();
  }
  if (order_ && std::pair(order.generation, order.version) < std::pair(order_->generation, order_->version))
    return Heard::outdated;
  if (home_of(order) != polled_) {
    fail(true);
    return Heard::misplaced;
  }
  const bool is_same = is_registered_ && order_->generation == order.generation &&
                       order_->phase_version == order.phase_version && order_->phase == order.phase;
  is_registered_ = true;
  order_ = order;
  has_followed_ |= order.phase != LinkPhase::reversed;
  version_ = order.version;
  if (is_same) return Heard::nothing_new;
  gate_ = gate_for(order, gate_);
  if (order.phase == LinkPhase::reversed) poll(other_side(polled_));
  return Heard::new_phase;
}

// At most one side has a record that is not `reversed`.  So the upstream cluster is asked only if the other one fails.
void SwitchDecisions::fail(bool is_final) {
  if (order_) return;
  if (polled_ == ProxySide::upstream) {
    failures_until_retry_ = is_final ? kFailuresPerRetry : 0;
    poll(ProxySide::destination);
  } else if (--failures_until_retry_ <= 0) {
    poll(ProxySide::upstream);
  }
}

void SwitchDecisions::lose_registration() {
  is_registered_ = false;
  gate_.mode = GateMode::stopped;
  poll(polled_);
}

bool SwitchDecisions::serve_without(ProxySide unreachable, bool is_link_required) {
  const ProxySide other = other_side(unreachable);
  const bool is_primary = primary_ == other || (!is_link_required && !order_ && other == ProxySide::upstream);
  if (has_followed_ || gate_.mode != GateMode::stopped || !is_primary) return false;
  gate_ = {other, GateMode::open};
  return true;
}

}  // namespace muir::server
