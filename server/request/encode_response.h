#pragma once

#include <optional>

#include "server/request/request_context.h"
#include "server/request/response_limit.h"
#include "wire/codec/reader.h"
#include "wire/schema/registry.h"
#include "wire/schema/response_header.h"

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

// Returns the encoded response without its header, or nothing if none is sent.
inline std::optional<ByteView> body_of_response(const RequestContext& ctx, const Result<EncodedResponse>& response) {
  const auto header_version = wire::response_header_version(ctx.api_key, ctx.api_version);
  if (!response || response->is_silent || !header_version) return std::nullopt;
  wire::Reader reader(response->writer.bytes());
  wire::ResponseHeader header;
  if (!decode(reader, *header_version, header)) return std::nullopt;
  return response->writer.bytes().last(reader.remaining());
}

}  // namespace muir::server
