#pragma once

#include "server/request/request_context.h"
#include "server/request/response_limit.h"

namespace muir::server {

// Encodes header and body of a response, ready to be framed.  Fails if it is too large, or if a value does not fit
// the request's version, which is a bug in Muir.
template <class Response>
Result<EncodedResponse> encode_response(RequestContext& ctx, const Response& response) {
  if (const auto checked = check_response_size(ctx, response.table(), &response); !checked) return checked.error();
  auto result = ctx.begin_response();
  if (!result) return result.error();
  const auto encoded = encode(result->writer, ctx.api_version, response);
  if (!encoded) return encoded.error();
  if (ctx.measures != nullptr) ctx.count_errors(response.table(), &response);
  result->slices = ctx.take_slices();
  return result;
}

}  // namespace muir::server
