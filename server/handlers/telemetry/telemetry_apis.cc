#include "server/handlers/telemetry/telemetry_apis.h"

#include <string>

#include "server/broker/telemetry/client_telemetry.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/serve.h"
#include "wire/schema/get_telemetry_subscriptions_request.h"
#include "wire/schema/get_telemetry_subscriptions_response.h"
#include "wire/schema/push_telemetry_request.h"
#include "wire/schema/push_telemetry_response.h"

namespace muir::server {
namespace {

using wire::CompressionType;
using wire::ErrorCode;
using Client = ClientTelemetry::Client;

std::int32_t pushed_bytes_max(const BrokerConfig& config) { return std::stoi(*config.value("telemetry.max.bytes")); }

// Runs on the thread pool, because it matches regular expressions.  The session does not change meanwhile.
Client identify(RequestContext& ctx, const MetadataImage& image, const Uuid& instance_id) {
  const Session& session = ctx.session();
  const ClientAttributes attributes{{"client_instance_id", instance_id.to_string()},
                                    {"client_id", std::string(ctx.client_id)},
                                    {"client_software_name", session.client_software_name},
                                    {"client_software_version", session.client_software_version},
                                    {"client_source_address", session.client_host},
                                    {"client_source_port", std::to_string(session.client_port)}};
  std::vector<ConfigMap> subscriptions;
  const auto& configs = image.configs.all();
  for (auto one = configs.lower_bound(ConfigResource{ConfigResourceType::CLIENT_METRICS, ""});
       one != configs.end() && one->first.type == ConfigResourceType::CLIENT_METRICS; ++one) {
    subscriptions.push_back(*one->second);
  }
  return {instance_id, session.principal.to_string(), std::string(ctx.client_id),
          subscription_of(attributes, subscriptions), session.tenant};
}

ErrorCode receive(RequestContext& ctx, const MetadataImage& image, const wire::PushTelemetryRequest& request) {
  const Services& services = ctx.services();
  const auto bytes_max = static_cast<std::size_t>(pushed_bytes_max(services.config));
  const Client client = identify(ctx, image, request.client_instance_id);
  const ClientTelemetry::Push push{
      .subscription_id = request.subscription_id,
      .is_terminating = request.terminating,
      .has_known_compression =
          request.compression_type >= 0 && request.compression_type <= static_cast<int>(CompressionType::zstd),
      .is_too_large = request.metrics.size() > bytes_max};
  const ErrorCode refusal = services.get<ClientTelemetry>().admit_push(client, push, services.clock.now());
  if (refusal != ErrorCode::NONE || request.metrics.empty()) return refusal;
  const auto points = read_pushed_metrics(static_cast<CompressionType>(request.compression_type), request.metrics,
                                          bytes_max, ClientTelemetry::kClientSeriesMax);
  if (!points) return ErrorCode::INVALID_RECORD;
  services.get<ClientTelemetry>().store(client, *points);
  return ErrorCode::NONE;
}

// GetTelemetrySubscriptions (API key 71): tells a client its instance id, and which metrics to push how often
// (KIP-714).  Version 0.
Task<wire::GetTelemetrySubscriptionsResponse> subscribe(RequestContext& ctx,
                                                        const wire::GetTelemetrySubscriptionsRequest& request) {
  const Services& services = ctx.services();
  const MetadataImage& image = ctx.image();
  wire::GetTelemetrySubscriptionsResponse response;
  Client client;
  const auto decide = [&] {
    client = identify(ctx, image, request.client_instance_id.is_zero() ? Uuid::random() : request.client_instance_id);
    response.error_code = services.get<ClientTelemetry>().admit_subscription_request(client, services.clock.now());
  };
  co_await services.request_pool.run_paid(decide);
  if (response.error_code != ErrorCode::NONE) co_return response;
  response.client_instance_id = client.instance_id;
  response.subscription_id = client.subscription.id;
  for (const CompressionType type :
       {CompressionType::zstd, CompressionType::lz4, CompressionType::gzip, CompressionType::snappy})
    response.accepted_compression_types.push_back(static_cast<std::int8_t>(type));
  response.push_interval_ms = static_cast<std::int32_t>(client.subscription.interval.count());
  response.telemetry_max_bytes = pushed_bytes_max(services.config);
  response.delta_temporality = true;
  for (const std::string& prefix : client.subscription.metrics) response.requested_metrics.push_back(ctx.keep(prefix));
  co_return response;
}

// PushTelemetry (API key 72): receives the metrics of a client (KIP-714).  Version 0.
Task<wire::PushTelemetryResponse> push(RequestContext& ctx, const wire::PushTelemetryRequest& request) {
  wire::PushTelemetryResponse response;
  if (request.client_instance_id.is_zero() || request.client_instance_id == kMetadataTopicId) {
    response.error_code = ErrorCode::INVALID_REQUEST;  // Kafka reserves these ids.
    co_return response;
  }
  const MetadataImage& image = ctx.image();
  const auto decide = [&] { response.error_code = receive(ctx, image, request); };
  co_await ctx.services().request_pool.run_paid(decide);
  co_return response;
}

}  // namespace

void add_telemetry_apis(std::vector<Api>& apis) {
  apis.push_back(make_api<subscribe>(Listeners::broker));
  apis.push_back(make_api<push>(Listeners::broker));
}

}  // namespace muir::server
