#pragma once

#include "server/request/request_context.h"

namespace muir::server {

// Waits until no other request of the client's tenant builds a list of all topics on this shard.  The turn ends when
// the response is encoded.  Before that a list takes five times as much memory, and hundreds of clients ask at once.
Task<void> take_listing_turn(RequestContext& ctx);

}  // namespace muir::server
