#include "server/process/controller_server.h"

#include <algorithm>
#include <functional>
#include <span>

#include "server/broker/cluster/registration_refusal.h"
#include "server/kraft/channel/registration_fields.h"
#include "server/kraft/quorum/bootstrap_checkpoint.h"
#include "server/metadata/link_resources.h"
#include "server/metadata/registration_fields.h"
#include "server/metadata/supported_features.h"
#include "server/process/log_end_survey.h"
#include "server/runtime/log.h"
#include "server/runtime/stop_signals.h"
#include "server/transport/refusal.h"
#include "wire/schema/controller_registration_request.h"
#include "wire/schema/controller_registration_response.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kControllerCatchUpInterval{5};
constexpr std::chrono::seconds kCatchUpMax{1};
constexpr std::size_t kDirectoryMarkBytes = 6;
// Two processes on copies of one disk would replace each other's registration for ever.
constexpr int kLateRegistrationsMax = 3;

// An incarnation id ends like the id of the metadata directory, so that a process can recognize its predecessors.
Uuid with_directory_mark(Uuid incarnation, const SharedServer& shared) {
  const auto mark = std::span(shared.directories.metadata_directory_id.bytes).last<kDirectoryMarkBytes>();
  std::ranges::copy_backward(mark, incarnation.bytes.end());
  return incarnation;
}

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
      service_(shared.controller_shard, *shared.quorum, controller_, settings_of(shared)),
      incarnation_(with_directory_mark(Uuid::random(), shared)) {
  service_.read_log_ends = [&shared](const MetadataImage& image, LogEnds wanted) {
    return survey_log_ends(shared, image, std::move(wanted));
  };
}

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
  channel_ = &channel;
  advertised_ = std::move(advertised);
  auto code = co_await send_registration();
  while (!code && is_controller_missing(code.error()) && !is_stop_requested()) {
    log_info("Waiting for a majority of the controllers");
    co_await sleep_until(shared_.clock.now() + kRegistrationRetry);
    code = co_await send_registration();
  }
  if (!code) co_return code.error();
  // Before metadata.version 15, the cluster does not record controllers.
  if (*code == wire::ErrorCode::UNSUPPORTED_VERSION) co_return ok();
  if (*code == wire::ErrorCode::NONE) {
    co_await wait_for_registration();
    co_return ok();
  }
  log_error("The controller rejected a request", field("request", "ControllerRegistration"),
            field("error", wire::name(*code)));
  co_return refusal_error(*code);
}

// Only a process that has read its registration notices the loss of it.
Task<void> ControllerServer::wait_for_registration() {
  const Instant deadline = shared_.clock.now() + kCatchUpMax;
  for (;;) {
    co_await keep_registration();
    if (has_seen_registration_ || shared_.clock.now() >= deadline) co_return;
    co_await sleep_until(shared_.clock.now() + kControllerCatchUpInterval);
  }
}

Task<bool> ControllerServer::keep_registration() {
  MetadataPublisher& publisher = shared_.publisher;
  const MetadataImagePtr image = co_await call(shared_.controller_shard, [&publisher] { return publisher.latest(); });
  if (image->features.level_of(kMetadataVersionFeature) < kControllerRegistrationLevel) co_return true;
  const auto* const known = image->cluster.controller(shared_.config->node_id);
  if (known != nullptr && known->incarnation_id == incarnation_) {
    if (!has_seen_registration_ && late_registrations_ > 0)
      log_info("Registered this controller again, because the request of its former process had arrived late");
    has_seen_registration_ = true;
  } else if (known != nullptr && is_late_registration(known->incarnation_id)) {
    ++late_registrations_;
    is_registered_ = has_seen_registration_ = false;
  } else if (has_seen_registration_) {
    shared_.give_up(lost_registration_message("controller", shared_.config->node_id));
    co_return false;
  } else if (!is_registered_) {
    const auto code = co_await send_registration();
    if (code && *code == wire::ErrorCode::NONE) log_info("Registered this controller");
  }
  co_return true;
}

// This process holds the lock of the directory, so any other with the same mark has ended.
bool ControllerServer::is_late_registration(const Uuid& incarnation) const {
  return has_seen_registration_ && late_registrations_ < kLateRegistrationsMax &&
         incarnation == with_directory_mark(incarnation, shared_);
}

Task<Result<wire::ErrorCode>> ControllerServer::send_registration() {
  wire::ControllerRegistrationRequest request;
  request.controller_id = shared_.config->node_id.value;
  request.incarnation_id = incarnation_;
  add_listeners(request, advertised_);
  SupportedFeatures features = supported_features();
  features.emplace(kLinksFeature, FeatureRange{0, 1});
  copy_features(features, request.features);
  wire::ControllerRegistrationResponse response;
  const auto reply = co_await channel_->send({request, response});
  if (!reply) co_return reply.error();
  is_registered_ = response.error_code == wire::ErrorCode::NONE;
  co_return response.error_code;
}

}  // namespace muir::server
