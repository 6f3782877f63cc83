#pragma once

#include <cstddef>

#include "server/request/request_context.h"

// The two checks of the limit of responses (response_memory.h) that every request passes.  Both do nothing for the APIs
// that carry records, whose responses have limits of their own.  Both may be called on any thread.
namespace muir::server {

// Counts the memory for one result for each element of a decoded request, before its handler runs.  `decoded_bytes` is
// the memory of its arrays.  Fails with HandlerErrc::response_too_large.
Result<> reserve_results(RequestContext& ctx, const wire::MessageTable& table, const void* request,
                         std::size_t decoded_bytes);

// Fails with HandlerErrc::response_too_large if a response is too large to be encoded.  A response needs little memory
// until then, because its texts are views.
Result<> check_response_size(RequestContext& ctx, const wire::MessageTable& table, const void* response);

}  // namespace muir::server
