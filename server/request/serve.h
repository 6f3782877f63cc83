#pragma once

#include <optional>

#include "server/request/api_table.h"
#include "server/request/client_names.h"
#include "server/request/encode_response.h"
#include "server/request/large_request.h"
#include "server/request/response_limit.h"
#include "server/request/services.h"
#include "server/request/throttle.h"
#include "server/runtime/pool.h"
#include "wire/codec/reader.h"
#include "wire/codec/valid_text.h"

namespace muir::server {

// The types of a handler: Task<Response> handle(RequestContext&, const Request&).
template <auto kHandle>
struct HandlerTypes;
template <class RequestType, class ResponseType, Task<ResponseType> (*kHandle)(RequestContext&, const RequestType&)>
struct HandlerTypes<kHandle> {
  using Request = RequestType;
  using Response = ResponseType;
  using Check = Result<> (*)(const Request&);
};

// Serves an ordinary request: decode, check, handle, apply quotas, encode.  A request that fails `kCheck`, which may be
// null, closes the connection like one that cannot be decoded.  So does one whose response would be too large.
template <auto kHandle, typename HandlerTypes<kHandle>::Check kCheck = nullptr>
Task<Result<EncodedResponse>> serve(RequestContext& ctx, ByteView body) {
  // The pool frees a large request, which takes milliseconds.
  std::optional<typename HandlerTypes<kHandle>::Request> storage(std::in_place);
  auto& request = *storage;
  wire::Reader reader(body, ctx.decoded_bytes_max());
  Result<> decoded = ok();
  wire::ReplacedTexts replaced;
  Translation names = translation_for(ctx);
  const auto decode_it = [&] {
    decoded = decode(reader, ctx.api_version, request);  // Declared in wire/schema.
    if (decoded) decoded = replace_invalid_text(request, replaced, ctx.decoded_bytes_max());
    if (decoded) decoded = reserve_results(ctx, request.table(), &request, reader.memory_taken());
    if (decoded) names.to_stored(request);
    if (!decoded) storage.reset();
  };
  if (body.size() > kSmallBodyBytesMax) {
    co_await ctx.services().request_pool.run_paid(decode_it);
  } else {
    decode_it();
  }
  if (!decoded) co_return decoded.error();
  ctx.decoded(reader.memory_taken() + replaced.memory_taken);
  if constexpr (kCheck != nullptr) {
    const auto checked = kCheck(request);
    if (!checked) co_return checked.error();
  }
  if (ctx.services().authorizer.is_remote()) co_await ctx.load_verdicts(request.table(), &request);
  typename HandlerTypes<kHandle>::Response response = co_await kHandle(ctx, request);
  if (names.is_needed()) co_await to_client_names(ctx, names, response.table(), &response);
  if (ctx.throttle != nullptr) {
    const std::int32_t throttle_time_ms = co_await throttle_request(ctx);
    if constexpr (requires { response.throttle_time_ms; }) response.throttle_time_ms = throttle_time_ms;
  }
  if (!is_large(ctx)) co_return encode_response(ctx, response);
  co_return co_await encode_and_free(ctx, response, storage);
}

template <auto kHandle, typename HandlerTypes<kHandle>::Check kCheck = nullptr>
Task<Result<PendingResponse>> begin(RequestContext& ctx, ByteView body) {
  co_return serve<kHandle, kCheck>(ctx, body);
}

// Returns the row of the API table for the handler `kHandle`, with all versions of its schema.
template <auto kHandle, typename HandlerTypes<kHandle>::Check kCheck = nullptr>
Api make_api(Listeners listeners) {
  using Request = typename HandlerTypes<kHandle>::Request;
  return {.key = Request::kApiKey,
          .version_min = Request::kVersions.min,
          .version_max = Request::kVersions.max,
          .listeners = listeners,
          .before_authentication = is_part_of_login(Request::kApiKey),
          .begin = begin<kHandle, kCheck>};
}

}  // namespace muir::server
