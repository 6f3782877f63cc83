#include "server/proxy/access_calls.h"

#include <utility>

#include "wire/codec/interpreter.h"
#include "wire/codec/reader.h"

namespace muir::server {

Task<Result<>> AccessCalls::call(NodeId node, std::int16_t version, const wire::AnyMessage& request,
                                 wire::AnyMessage& response) {
  const auto encode = [&request, version](wire::Writer& writer) {
    return wire::encode(request.table(), writer, version, request.get());
  };
  auto received = co_await client_.exchange(node, static_cast<wire::ApiKey>(request.table().api_key), version, encode);
  if (!received) co_return received.error();
  wire::Reader reader(received->body, ctx_.decoded_bytes_max());
  const auto decoded = wire::decode(response.table(), reader, version, response.get());
  // The response counts as a part of the request from now on.  Otherwise the next response could wait for its memory.
  ctx_.decoded(received->frame.bytes.size() + reader.memory_taken());
  responses_.push_back(std::move(received->frame.memory));
  co_return decoded;
}

}  // namespace muir::server
