#include "server/client/connection/tenant_requests.h"

#include <fmt/format.h>

#include "server/config/tenant_resource.h"
#include "wire/codec/reader.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"

namespace muir::server {

ClientError without_tenants(const BrokerClient& broker) {
  return client_error(fmt::format("{} is not an operator's listener of a Muir broker that has muir.tenants.listeners",
                                  broker.address()),
                      wire::ErrorCode::UNSUPPORTED_VERSION);
}

ClientResult<> check_serves_tenants(BrokerClient& broker, std::chrono::milliseconds timeout) {
  const auto is_kafka = broker.is_apache_kafka(timeout);
  if (!is_kafka) return is_kafka.error();
  if (*is_kafka) return without_tenants(broker);
  return {};
}

ClientError tenant_error(const BrokerClient& broker, wire::ErrorCode code, std::optional<std::string_view> message) {
  using enum wire::ErrorCode;
  const std::string_view text = message.value_or("");
  if (text.starts_with("Unknown resource type")) return without_tenants(broker);
  if (text.starts_with("Unknown setting @"))
    return client_error(broker.address() + " needs a newer version of Muir for this request", UNSUPPORTED_VERSION);
  if (code == INVALID_REQUEST) {
    if (text.ends_with(" does not exist")) code = RESOURCE_NOT_FOUND;
    if (text.ends_with(" exists already") || text.ends_with(" is being deleted")) code = DUPLICATE_RESOURCE;
    if (text.starts_with("Timed out")) code = REQUEST_TIMED_OUT;
  }
  return client_error(std::string(text.empty() ? name(code) : text), code);
}

ClientResult<ResponseFrame> exchange_about_tenant(BrokerClient& broker, std::string_view tenant, MessagePair messages,
                                                  std::chrono::milliseconds timeout) {
  if (const auto served = check_serves_tenants(broker, timeout); !served) return served.error();
  const std::int16_t version = broker.versions().of(messages.api_key());
  wire::Writer writer;
  writer.write_int16(static_cast<std::int16_t>(messages.api_key()));
  writer.write_int16(version);
  if (const auto encoded = messages.encode_request(writer, version); !encoded)
    return client_error(encoded.error().message());
  wire::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kTenantResourceType;
  resource.resource_name = tenant;
  resource.configs.push_back({.name = kTenantRequestKey, .value = ""});
  resource.unknown_tagged_fields.add(kTenantRequestTag, writer.bytes());
  wire::IncrementalAlterConfigsResponse response;
  auto frame = broker.exchange(MessagePair(request, response), timeout, request.kVersions.max);
  if (!frame) return frame;
  for (const auto& result : response.responses) {
    if (result.error_code != wire::ErrorCode::NONE)
      return tenant_error(broker, result.error_code, result.error_message);
    const auto content = result.unknown_tagged_fields.find(kTenantRequestTag);
    if (!content) continue;
    if (wire::Reader reader(*content); messages.decode_response(reader, version)) return frame;
  }
  return without_tenants(broker);
}

}  // namespace muir::server
