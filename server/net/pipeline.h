#pragma once

#include <string_view>

#include "server/net/connection_calls.h"
#include "server/net/frame_reader.h"
#include "server/request/api_table.h"

namespace muir::server {

// The API of a request, if the connection may use it in its present state; otherwise the reason, for the log.
struct Admission {
  const Api* api = nullptr;
  std::string_view refusal;
};
Admission admit(const ApiTable& apis, const Session& session, ByteView frame);

// Begins a request.  Every request takes these steps: decode the header, check that the API is allowed in this state of
// the connection, call the API's own begin().  The returned task is the second half of the work, and owns the frame and
// the context.  NetErrc::request_malformed means that the connection must be closed; the reason has been logged.
// Without `connections`, the calls about them are not served.
Task<Result<PendingResponse>> begin_request(Services& services, Session& session, Frame frame,
                                            const AllConnections* connections = nullptr);

// Returns whether the request in `frame` may begin before earlier ones have a response.  This is true for Produce,
// which may wait for its replicas.
bool may_overlap(const Frame& frame);

}  // namespace muir::server
