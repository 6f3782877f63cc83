#pragma once

#include "server/broker/links/driver/promotion.h"

namespace muir::server {

// The notices that a destination sends to a source that is Muir.

// A link has this note once its switch has closed the source.
inline constexpr const char* kSourceClosedNote = "source-closed";

// Tells the source whether the link keeps its standby.  After a switch, closes its topics that `seal` has.  Succeeds
// also if the source does not support or allow that.  The link is connected.  `seal` is null before the promotion.
Task<LinkResult<>> notify_source(DrivenLink& driven, const LinkRecord& link, const LinkSeal* seal);

// Returns how many records the source has beyond the ends that the promotion knew.
Task<LinkResult<std::int64_t>> count_late_records(DrivenLink& driven, const LinkSeal& seal);

// Serves the verbs `source` and `reopen` at the source.
Task<LinkReply> serve_as_source(LinkContext& context, LinkCall call);

}  // namespace muir::server
