#pragma once

#include <map>

#include "server/metadata/calls/link_json.h"
#include "server/metadata/state/state_catalog.h"

// The calls by which a cluster describes Muir's own kinds of state (server/metadata/calls/private-calls.md).
namespace muir::server {

inline constexpr std::string_view kStateVerb = "state", kLossesVerb = "losses";
inline constexpr std::int16_t kLinksLevelOfState = 3;  // Nodes with this level of muir.links store what a link copies.

// The reply to `state`: the settings of each resource whose kind follows a standby, by its name.
using FollowedState = std::map<std::string, std::map<std::string, std::string>>;

// A protection has this after its author if a link has copied it.  It then does not bind links.
inline constexpr std::string_view kCopiedAuthor = " (copied)";

// The reply to `losses`.  `by_restore` is empty without a tiered store.
BOOST_DESCRIBE_STRUCT(StateLosses, (), (by_standby, by_restore))
struct AnnouncedLosses {
  StateLosses lost;
  bool has_standby = false;
};
BOOST_DESCRIBE_STRUCT(AnnouncedLosses, (), (lost, has_standby))

}  // namespace muir::server
