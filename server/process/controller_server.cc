#include "server/process/controller_server.h"

#include <functional>

#include "server/metadata/registration_fields.h"
#include "server/metadata/supported_features.h"
#include "server/process/registration_fields.h"
#include "server/process/stop_signals.h"
#include "server/quorum/bootstrap_checkpoint.h"
#include "server/runtime/log.h"
#include "wire/schema/controller_registration_request.h"
#include "wire/schema/controller_registration_response.h"

namespace muir::server {
namespace {

ControllerService::Settings settings_of(const SharedServer& shared) {
  auto settings = ControllerService::Settings::from(*shared.config);
  // Without bootstrap.checkpoint a cluster begins with metadata.version alone, as in Kafka.
  settings.bootstrap = shared.bootstrap_records
                           ? *shared.bootstrap_records
                           : feature_level_records({{std::string(kMetadataVersionFeature), kMetadataVersionMax}});
  return settings;
}

}  // namespace

ControllerServer::ControllerServer(SharedServer& shared)
    : shared_(shared),
      schema_(*shared.config),
      controller_(ControllerSettings::from(*shared.config, shared.directories.cluster_id), schema_, Uuid::random,
                  std::hash<Uuid>{}(Uuid::random())),
      service_(shared.controller_shard, *shared.quorum, controller_, settings_of(shared)) {}

void ControllerServer::start() {
  shared_.quorum->add_listener(service_);
  shared_.controller_shard.tasks().spawn("controller's housekeeping", service_.run_housekeeping());
}

Task<bool> ControllerServer::until_active() {
  co_await service_.until_active();
  co_return service_.is_active();
}

Task<Result<void>> ControllerServer::register_with_cluster(ControllerChannel& channel,
                                                           std::vector<Endpoint> advertised) {
  wire::ControllerRegistrationRequest request;
  request.controller_id = shared_.config->node_id.value;
  request.incarnation_id = Uuid::random();
  add_listeners(request, advertised);
  copy_features(supported_features(), request.features);
  wire::ControllerRegistrationResponse response;
  auto reply = co_await channel.send({request, response});
  while (!reply && is_controller_missing(reply.error()) && !is_stop_requested()) {
    log_info("Waiting for a majority of the controllers");
    co_await sleep_until(shared_.clock.now() + kRegistrationRetry);
    reply = co_await channel.send({request, response});
  }
  if (!reply) co_return reply.error();
  if (response.error_code == wire::ErrorCode::NONE) co_return ok();
  log_error("The controller rejected a request", field("request", "ControllerRegistration"),
            field("error", wire::name(response.error_code)));
  co_return make_error_code(boost::system::errc::operation_not_permitted);
}

}  // namespace muir::server
