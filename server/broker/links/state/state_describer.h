#pragma once

#include "server/broker/links/state/state_session.h"

namespace muir::server {

// Replaces the state of an internal topic by the source's descriptions.  Those of groups also replace the state of
// share partitions.  After a failure the table is unchanged.
Task<LinkResult<>> describe_state(StateSession& session, FollowedTopic topic);

}  // namespace muir::server
