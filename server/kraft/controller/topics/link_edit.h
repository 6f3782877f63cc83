#pragma once

#include <cstddef>

#include "server/kraft/controller/state/decide_context.h"
#include "server/metadata/calls/link_error.h"
#include "server/metadata/links/link_change.h"

namespace muir::server {

inline constexpr std::size_t kUnfinishedLinksMax = 100;
inline constexpr std::size_t kLinkRecordsMax = 10'000;  // Deleted links keep their record, for the proxies.
inline constexpr std::size_t kLinkEntriesMax = 1'000;   // For each of the proxies, settings and notes of a link.
inline constexpr std::size_t kLinkEntryBytesMax = 1 << 20;

// Returns the link's record after the change.  Checks the limits, and that all nodes support a new link.
LinkResult<LinkRecord> edit_link(const DecideContext& context, const LinkRecord& before, const LinkChange& change);

// Fails if a broker or a controller lacks this level of muir.links.
LinkResult<> check_link_support(const DecideContext& context, std::int16_t level);

}  // namespace muir::server
