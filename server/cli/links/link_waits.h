#pragma once

#include <string>

#include "server/client/links/link_client.h"

// The parts of `muir link` that poll the status and show progress.  They continue through failures of brokers.
namespace muir::server {

inline bool is_switch_in_progress(const LinkStatus& status) {
  return status.phase == LinkPhase::watching || holds_writes_in(status.phase);
}

// Blocks until the lag is small and the link has no problem, or until it is promoted.  Fails if it is paused.
operations::OperationResult<LinkStatus> wait_for_small_lag(operations::LinkClient& client, const std::string& link);

// Sends `start`, which returns a status, and blocks until the link is promoted or the switch is cancelled.  If `start`
// is a switch, the first SIGINT cancels it if that is still possible.  The second one ends the process.
operations::OperationResult<LinkStatus> follow_promotion(operations::LinkClient& client, const LinkCall& start);

}  // namespace muir::server
