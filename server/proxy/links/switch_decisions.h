#pragma once

#include <cstdint>
#include <optional>

#include "server/metadata/links/link_messages.h"
#include "server/proxy/gate_state.h"

namespace muir::server {

// Decides which cluster a proxy polls, and what it forwards.  It does no I/O.
// Owner: a LinkFollower.
class SwitchDecisions {
 public:
  // An upstream cluster that has no link is asked again after so many failed polls of the destination.
  static constexpr int kFailuresPerRetry = 100;

  enum class Heard : std::uint8_t {
    nothing_new,
    new_phase,  // Apply gate(), also if it is the same.
    outdated,   // The broker is behind.
    misplaced,  // A link of this generation belongs to the other side.
  };

  // `is_serving`: clients already use the upstream cluster, because a reload has added the link.
  explicit SwitchDecisions(bool is_serving)
      : gate_{ProxySide::upstream, is_serving ? GateMode::open : GateMode::stopped} {}

  const GateState& gate() const { return gate_; }
  const std::optional<ProxyOrder>& order() const { return order_; }

  // The next poll goes to this side, with this version.
  ProxySide polled() const { return polled_; }
  std::int64_t version() const { return version_; }
  // Returns whether order() is from the polled side, and in force.
  bool follows_polled() const;

  // Each poll ends with one of these three.
  Heard hear(const ProxyOrder& order);
  void fail(bool is_final);
  void lose_registration();

  // Called when `unreachable` has failed for some seconds.  A proxy that has not served yet then uses the other side,
  // if that has said that the link keeps its standby.  Returns whether the gate has opened.
  bool serve_without(ProxySide unreachable, bool is_link_required);

 private:
  void poll(ProxySide side);
  Heard hear_older_generation();

  GateState gate_;
  std::optional<ProxyOrder> order_;
  ProxySide polled_ = ProxySide::destination;
  std::int64_t version_ = -1;
  bool is_registered_ = false;
  bool has_followed_ = false;  // It has had an order other than `reversed`.
  std::optional<ProxySide> primary_;
  int failures_until_retry_ = 0;
};

}  // namespace muir::server
