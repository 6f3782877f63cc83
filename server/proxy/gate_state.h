#pragma once

#include <cstdint>
#include <string_view>

#include "server/proxy/request_effect.h"

namespace muir::server {

// One of the two clusters of a listener that follows a link.
enum class ProxySide : std::uint8_t { upstream, destination };

inline ProxySide other_side(ProxySide side) {
  return side == ProxySide::upstream ? ProxySide::destination : ProxySide::upstream;
}
inline std::string_view side_name(ProxySide side) { return side == ProxySide::upstream ? "upstream" : "destination"; }

enum class GateMode : std::uint8_t {
  open,
  watching,  // Open, and producer ids are collected.
  holding,   // New writes wait.
  sealed,    // The writes have ended.  Responses that can show a later change wait too.
  stopped,   // Nothing passes, because the other side may be the writable one.
};

// Decides which requests of a listener pass, and to which cluster.
struct GateState {
  ProxySide side = ProxySide::upstream;
  GateMode mode = GateMode::open;

  bool is_open() const { return mode <= GateMode::watching; }
  bool collects_ids() const { return mode == GateMode::watching || mode == GateMode::holding; }

  // Returns whether a request must wait before it begins, or before it continues.
  bool blocks(RequestEffect effect, bool has_begun) const {
    if (is_open()) return false;
    if (mode == GateMode::stopped) return true;
    return has_begun ? mode == GateMode::sealed && effect != RequestEffect::none : effect > RequestEffect::read;
  }

  bool operator==(const GateState&) const = default;
};

}  // namespace muir::server
