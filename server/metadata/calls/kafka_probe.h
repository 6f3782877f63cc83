#pragma once

#include <algorithm>
#include <optional>

#include "server/config/machine/broker_clock.h"
#include "server/metadata/image/config_resource.h"
#include "wire/base/java_integer.h"
#include "wire/schema/describe_cluster_request.h"
#include "wire/schema/describe_cluster_response.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

// Apache Kafka logs an error for a private call, so a client first sends these requests.  Muir returns its clock in
// DescribeCluster.  Its early releases do not, but they have keys of their own.  In doubt a client sends its call.
namespace muir::server {

inline wire::DescribeClusterRequest clock_request() {
  wire::DescribeClusterRequest request;
  request.unknown_tagged_fields.add(kBrokerClockTag, {});
  return request;
}

inline bool has_clock(const wire::DescribeClusterResponse& response) {
  return response.unknown_tagged_fields.find(kBrokerClockTag).has_value();
}

inline std::optional<std::int64_t> clock_in(const wire::DescribeClusterResponse& response) {
  return parse_java_integer<std::int64_t>(
      as_text(response.unknown_tagged_fields.find(kBrokerClockTag).value_or(ByteView())));
}

// The request views `broker_id`.  Only the broker with that id describes it.
inline void add_own_key(wire::DescribeConfigsRequest& request, std::string_view broker_id) {
  request.resources.push_back({static_cast<std::int8_t>(ConfigResourceType::BROKER), broker_id,
                               std::vector<std::string_view>{"muir.decoded.request.max.bytes"}});
}

inline bool lacks_own_key(const wire::DescribeConfigsResponse& response) {
  return std::ranges::any_of(response.results, [](const auto& result) {
    return result.error_code == wire::ErrorCode::NONE && result.configs.empty();
  });
}

}  // namespace muir::server
