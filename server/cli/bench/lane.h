#pragma once

#include <cstdint>
#include <optional>

#include "server/client/connection/client_error.h"
#include "wire/base/bytes.h"
#include "wire/base/clock.h"
#include "wire/schema/api_key.h"

namespace muir::server {

// The content of one verified response.
struct LaneProgress {
  std::int64_t records = 0;
  std::size_t bytes = 0;  // The size of the record batches.
  // The latency, if it is not the time since the request was due: a consumer counts from the record's timestamp.
  // Negative: do not count it.
  std::optional<std::chrono::nanoseconds> latency;
};

// Creates the requests of one connection and verifies the responses.  It does no I/O.
// Owner: a LoadConnection.
class Lane {
 public:
  virtual ~Lane() = default;

  virtual wire::ApiKey api_key() const = 0;
  virtual std::int16_t version() const = 0;

  // Returns the next complete request with its size prefix, or nothing if there are no more.  Its bytes stay valid
  // until the next call.
  virtual ByteView next_request(std::int32_t correlation_id) = 0;

  // Verifies the body of the response to the oldest request in flight.
  virtual ClientResult<LaneProgress> take_response(ByteView body) = 0;

  // Ends the load: next_request() then returns only what is needed to complete work that has begun.
  virtual void begin_drain() = 0;
};

}  // namespace muir::server
