#include "server/process/node/controller_server.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "server/broker/cluster/registration_refusal.h"
#include "server/kraft/channel/registration_fields.h"
#include "server/kraft/quorum/format/bootstrap_checkpoint.h"
#include "server/metadata/image/registration_fields.h"
#include "server/metadata/image/supported_features.h"
#include "server/metadata/links/link_record.h"
#include "server/metadata/state/link_resources.h"
#include "server/process/node/log_end_survey.h"
#include "server/runtime/log.h"
#include "server/runtime/stop_signals.h"
#include "server/transport/refusal.h"
#include "wire/schema/controller_registration_request.h"
#include "wire/schema/controller_registration_response.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kControllerCatchUpInterval{5};
constexpr std::chrono::seconds kCatchUpMax{1};
constexpr std::chrono::seconds kExplanationInterval{10};
constexpr int kDisputeChecks = 3;  // A running process checks its registration once in a fetch time-out.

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
      holder_(controller_, shared.config->node_id, incarnation_, shared.config->metadata_max_idle_interval_ms) {
  service_.read_log_ends = [&shared](const MetadataImage& image, LogEnds wanted) {
    return survey_log_ends(shared, image, std::move(wanted));
  };
}

void ControllerServer::start() {
  shared_.quorum->replay().add_listener(service_);
  shared_.quorum->replay().add_listener(holder_);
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
  Instant next_explanation = shared_.clock.now() + kExplanationInterval;
  auto code = co_await send_registration();
  while (!code && is_controller_missing(code.error()) && !is_stop_requested()) {
    log_info("Waiting for a majority of the controllers");
    if (shared_.clock.now() >= next_explanation) {
      next_explanation = shared_.clock.now() + kExplanationInterval;
      co_await call(shared_.controller_shard, [this] { return explain_missing_leader(); });
    }
    co_await sleep_until(shared_.clock.now() + kRegistrationRetry);
    code = co_await send_registration();
  }
  if (!code) co_return code.error();
  started_in_ = checked_in_ = shared_.active_controller.get().epoch;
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

Task<void> ControllerServer::explain_missing_leader() {
  const storage::Voter* const voter = shared_.quorum->voters().find(shared_.config->node_id);
  if (voter == nullptr || voter->endpoints.empty()) co_return;
  const storage::Endpoint& stored = voter->endpoints.front();
  const auto is_stored = [&](const Endpoint& own) { return own.host == stored.host && own.port == stored.port; };
  if (shared_.quorum->kraft_version() > 0 && std::ranges::none_of(advertised_, is_stored)) {
    log_warn(
        "The metadata log has an outdated address of this controller. If most controllers have moved, they cannot "
        "find each other: stop all nodes and run `muir recover-quorum`",
        field("stored", fmt::format("{}:{}", stored.host, stored.port)));
  } else if (shared_.quorum->log_end_offset() == Offset{0}) {
    log_warn(
        "This controller has no metadata, so it votes only in a new cluster. Start the other controllers. If they "
        "are lost, run `muir recover-quorum` on one that has its disk");
  }
}

// Only a process that has read its registration notices the loss of it.
Task<void> ControllerServer::wait_for_registration() {
  const Instant deadline = shared_.clock.now() + kCatchUpMax;
  for (;;) {
    const auto holder = co_await call(shared_.controller_shard, [this] { return holder_.state(); });
    if (holder.own_registrations > 0 || shared_.clock.now() >= deadline) break;
    co_await sleep_until(shared_.clock.now() + kControllerCatchUpInterval);
  }
  if (!shared_.config->is_broker) disputed_checks_ = kDisputeChecks;
}

// A node cannot fetch from a leader with its own id, so the metadata log would never tell it about that process.
Task<bool> ControllerServer::has_twin_been_elected() { co_return shared_.quorum->twin_epoch() > started_in_; }

void ControllerServer::count_passed_check() {
  const ActiveController::Leader leader = shared_.active_controller.get();
  const bool has_same_leader = std::exchange(checked_in_, leader.epoch) == leader.epoch && leader.id != kNoNode;
  if (!is_undisputed()) disputed_checks_ = has_same_leader ? disputed_checks_ - 1 : kDisputeChecks;
}

Task<bool> ControllerServer::keep_registration() {
  const bool is_replaced = co_await call(shared_.controller_shard, [this] { return has_twin_been_elected(); });
  if (is_replaced) {
    shared_.give_up(lost_registration_message("controller", shared_.config->node_id));
    co_return false;
  }
  MetadataPublisher& publisher = shared_.publisher;
  const MetadataImagePtr image = co_await call(shared_.controller_shard, [&publisher] { return publisher.latest(); });
  if (image->features.level_of(kMetadataVersionFeature) < kControllerRegistrationLevel) co_return true;
  const auto holder = co_await call(shared_.controller_shard, [this] { return holder_.state(); });
  if (holder.incarnation == incarnation_) {
    count_passed_check();
    co_return true;
  }
  if (holder.own_registrations > lost_registrations_) {
    if (must_yield_to(holder)) {
      shared_.give_up(lost_registration_message("controller", shared_.config->node_id));
      co_return false;
    }
    log_warn("Another process has registered with the node.id of this controller: registering again");
    lost_registrations_ = holder.own_registrations;
    is_registered_ = false;
  }
  if (is_registered_) co_return true;
  const auto code = co_await send_registration();
  if (code && *code == wire::ErrorCode::NONE) log_info("Registered this controller");
  disputed_checks_ = kDisputeChecks;
  co_return true;
}

// Controllers have no session, so two processes with one id overwrite each other's registration until one yields: the
// one that was absent while the other took over, or else the newer one.  Each tries again first, because the
// registration may be a late one of a process that has ended.  On a node with both roles the broker's session decides.
bool ControllerServer::must_yield_to(const IdHolder::State& holder) {
  if (!holder.incarnation) return true;
  if (shared_.config->is_broker) return false;
  if (is_undisputed()) attempts_left_.reset();
  const auto dispute_time = kDisputeChecks * shared_.config->controller_quorum_fetch_timeout_ms;
  if (!attempts_left_ && holder.age_ms > dispute_time.count()) attempts_left_ = 1;
  if (!attempts_left_ && holder.incarnation == holder.predecessor) attempts_left_ = 2;
  return attempts_left_ && (*attempts_left_)-- == 0;
}

Task<Result<wire::ErrorCode>> ControllerServer::send_registration() {
  wire::ControllerRegistrationRequest request;
  request.controller_id = shared_.config->node_id.value;
  request.incarnation_id = incarnation_;
  add_listeners(request, advertised_);
  SupportedFeatures features = supported_features();
  features.emplace(kLinksFeature, FeatureRange{0, kLinksLevelMax});
  features.emplace(kLogReportsFeature, FeatureRange{0, 1});
  copy_features(features, request.features);
  wire::ControllerRegistrationResponse response;
  const auto reply = co_await channel_->send({request, response});
  if (!reply) co_return reply.error();
  is_registered_ = response.error_code == wire::ErrorCode::NONE;
  co_return response.error_code;
}

}  // namespace muir::server
