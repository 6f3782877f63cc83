#pragma once

#include "server/client/status/figure.h"
#include "server/client/status/judgement.h"
#include "server/metadata/links/link_messages.h"

namespace muir::server::operations {

Judgement judge_link(const LinkStatus& link);

// Returns a number of the lag of `link`, or of one of its topics, as a figure.  A link that does not read its source
// only knows a lower bound.
Figure lag_figure(const LinkStatus& link, std::int64_t value);

// Returns the status as JSON.  It also has "status", and each lag and "remaining_ms" says whether it is exact.
boost::json::value judged_link_json(const LinkStatus& link);

}  // namespace muir::server::operations
