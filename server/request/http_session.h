#pragma once

#include <memory>
#include <string>

#include "server/runtime/service_groups.h"
#include "wire/base/bytes.h"
#include "wire/base/task.h"

namespace muir::server {

class RequestContext;

// The state of a connection whose client speaks HTTP on a Kafka listener (ADR 142).  Owner: its Session.
class HttpSession {
 public:
  virtual ~HttpSession() = default;

  // Gets all bytes that no call has taken yet.  Returns how many it takes for the next respond(), or 0 to wait for
  // more.
  virtual std::size_t receive(ByteView bytes, std::size_t bytes_max) = 0;

  // Returns the bytes to send, which may be none.
  virtual Task<std::string> respond(RequestContext& ctx) = 0;
};

// Used from every shard.
class HttpService {
 public:
  static constexpr ServiceSlot kServiceSlot = ServiceSlot::http;

  virtual ~HttpService() = default;
  virtual std::shared_ptr<HttpSession> open() const = 0;
};

}  // namespace muir::server
