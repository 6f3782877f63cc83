#pragma once

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "server/errors/to_wire.h"
#include "server/handlers/steps/acl_requests.h"
#include "server/handlers/steps/forward.h"

namespace muir::server {

// Forwards a change of ACLs to the controller.  `results` is the list of the response, with one result for each of the
// `count` elements of the request.  If the whole request is refused, every result has the error.
template <class Request, class Response, class ResultOfOne>
Task<Response> change_acls(RequestContext& ctx, const Request& request, std::vector<ResultOfOne> Response::* results,
                           std::size_t count) {
  auto refusal = refusal_to_change_acls(ctx);
  if (!refusal) {
    auto response = co_await forward(ctx, request);
    if (response) co_return std::move(*response);
    refusal = ApiErrorView{to_wire(response.error()), std::nullopt};
  }
  Response refused;
  (refused.*results).resize(count);
  for (ResultOfOne& result : refused.*results) refusal->set_in(result);
  co_return refused;
}

}  // namespace muir::server
