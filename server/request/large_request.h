#pragma once

#include <cstddef>
#include <functional>

#include "server/request/encode_response.h"
#include "wire/base/task.h"

namespace muir::server {

// Limits the body that is decoded on its shard, which takes some tens of microseconds.
inline constexpr std::size_t kSmallBodyBytesMax = 128 << 10;

// Returns whether a request is so large that two hops between threads cost little in comparison: its handler paused
// several times, or its body or response is large.  The body of a Produce does not count, because its records make it
// large.
bool is_large(const RequestContext& ctx);

// Runs `work` on the pool for large requests, in the queue of the client's tenant, and charges the client.
Task<void> run_for_client(RequestContext& ctx, std::function<void()> work);

// Runs `work` on the thread pool if the request is large, else on this shard.  `work` uses nothing that belongs to a
// shard.
Task<void> run_in_background_if_large(RequestContext& ctx, std::function<void()> work);

// Encodes the response of a large request on the thread pool.  `encode` also frees the memory of the response, which
// takes as long.
Task<Result<EncodedResponse>> encode_in_background(RequestContext& ctx,
                                                   std::function<Result<EncodedResponse>()> encode);

// The same for a response of any type.  It is empty after the call, and so is each of `others`, which is a request in
// a std::optional.
template <class Response, class... Others>
Task<Result<EncodedResponse>> encode_and_free(RequestContext& ctx, Response& response, Others&... others) {
  return encode_in_background(ctx, [&ctx, &response, &others...] {
    auto encoded = encode_response(ctx, response);
    response = Response{};
    (others.reset(), ...);
    return encoded;
  });
}

}  // namespace muir::server
