#pragma once

#include "server/client/connection/broker_client.h"
#include "server/client/connection/cluster_connection.h"
#include "server/metadata/calls/link_call.h"

namespace muir::server::operations {

// Sends a call to `address`.  Apache Kafka does not get it, and the result is the rejection that it would send.
inline OperationResult<Received<wire::IncrementalAlterConfigsResponse>> send_private_call(ClusterConnection& cluster,
                                                                                          std::string_view address,
                                                                                          const LinkCall& call) {
  const auto broker = cluster.broker(address);
  const auto is_kafka = broker ? (*broker)->is_apache_kafka(cluster.timeout()) : broker.error();
  if (!is_kafka) return unreachable(is_kafka.error().message);
  KeptTexts texts;
  if (!*is_kafka) return cluster.call<wire::IncrementalAlterConfigsResponse>(address, make_link_request(call, texts));
  Received<wire::IncrementalAlterConfigsResponse> rejection;
  rejection.responses.emplace_back().error_code = wire::ErrorCode::INVALID_REQUEST;
  return rejection;
}

}  // namespace muir::server::operations
