#pragma once

#include <optional>
#include <string_view>

#include "server/client/connection/broker_client.h"

namespace muir::server {

// Returns the error for a broker that does not serve the resource of server/config/tenant_resource.h.
ClientError without_tenants(const BrokerClient& broker);

// Fails with that error for Apache Kafka, which must not get a request about tenants.
ClientResult<> check_serves_tenants(BrokerClient& broker, std::chrono::milliseconds timeout = BrokerClient::kTimeout);

// Returns the error of a request about a tenant.  Brokers have one code for several causes, which get their own here.
ClientError tenant_error(const BrokerClient& broker, wire::ErrorCode code, std::optional<std::string_view> message);

// Does BrokerClient::exchange() for a request of the operator about the users or ACLs of a tenant.
ClientResult<ResponseFrame> exchange_about_tenant(BrokerClient& broker, std::string_view tenant, MessagePair messages,
                                                  std::chrono::milliseconds timeout);

}  // namespace muir::server
