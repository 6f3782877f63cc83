#pragma once

#include <functional>

#include "wire/base/bytes.h"
#include "wire/base/result.h"
#include "wire/base/task.h"

namespace muir::server {

class RequestContext;
struct EncodedResponse;

// The upstream side of a client's connection in a proxy.  Each side ends when the other does.
// Owner: the Session, on its shard.
class ProxySession {
 public:
  virtual ~ProxySession() = default;

  // Makes every request that waits for the upstream broker fail, in a later loop turn.  Later requests fail at once.
  virtual void client_closed() = 0;

  // Closes the client's connection after the responses to its requests so far.  Set by the connection when its first
  // request has begun, and not called after client_closed().
  std::function<void()> close_client;

  // Ends the stream to the client, whose requests are still read.  Set together with close_client.
  std::function<void()> end_responses;

  // Handles the next frame if that is a SASL token without a header (SaslHandshake version 0).  Otherwise null.
  Task<Result<EncodedResponse>> (*forward_raw_token)(RequestContext& ctx, ByteView token) = nullptr;
};

}  // namespace muir::server
