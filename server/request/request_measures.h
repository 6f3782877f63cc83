#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include <boost/container/small_vector.hpp>

#include "server/request/request_context.h"
#include "wire/base/clock.h"

namespace muir::server {

// What is measured of one request for the metrics.  Owner: the pipeline, beside the RequestContext.
struct RequestMeasures {
  Instant began{};
  Instant::duration waited{};  // For replicas, records or the members of a group.
  std::size_t temporary_bytes = 0;
  bool is_from_follower = false;
  boost::container::small_vector<std::pair<std::int16_t, std::uint32_t>, 2> errors;  // Each code and how often.
  Instant noticed{};  // When the loop turn began in which the request began.
};

// Adds a request that has ended to the metrics of this shard.  Prepares `response` to be measured when it is sent.
void record_request(RequestContext& ctx, EncodedResponse& response);

}  // namespace muir::server
