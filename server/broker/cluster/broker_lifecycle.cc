#include "server/broker/cluster/broker_lifecycle.h"

#include <algorithm>

#include "server/broker/cluster/registration_refusal.h"
#include "server/config/encryption_settings.h"
#include "server/config/keys/old_settings.h"
#include "server/kraft/channel/registration_fields.h"
#include "server/kraft/quorum/log/unsupported_metadata.h"
#include "server/metadata/image/log_report.h"
#include "server/metadata/image/registration_fields.h"
#include "server/metadata/image/supported_features.h"
#include "server/metadata/links/link_record.h"
#include "server/metadata/state/link_resources.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/runtime/stop_signals.h"
#include "server/runtime/troubles.h"
#include "server/tenancy/tenant/listener_marks.h"
#include "wire/schema/assign_replicas_to_dirs_request.h"
#include "wire/schema/assign_replicas_to_dirs_response.h"
#include "wire/schema/broker_heartbeat_request.h"
#include "wire/schema/broker_heartbeat_response.h"
#include "wire/schema/broker_registration_request.h"
#include "wire/schema/broker_registration_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// The interval of heartbeats while this broker waits to be unfenced or to shut down.
constexpr std::chrono::milliseconds kRetryInterval{10};
constexpr std::chrono::seconds kPublishTimeout{1};
constexpr std::chrono::seconds kWaitingLogInterval{5};
constexpr int kShutdownBeatsMax = 500;
constexpr std::size_t kAssignmentsPerRequestMax = 2250;

}  // namespace

BrokerLifecycle::BrokerLifecycle(const BrokerConfig& config, std::string cluster_id, ControllerChannel& controller,
                                 MetadataPublisher& metadata)
    : config_(config), cluster_id_(std::move(cluster_id)), controller_(controller), metadata_(metadata) {}

Task<ConfigResult<>> BrokerLifecycle::register_broker(std::vector<Endpoint> advertised, std::vector<Uuid> log_dirs,
                                                      std::optional<std::int64_t> epoch_of_clean_stop) {
  advertised_ = std::move(advertised);
  log_dirs_ = std::move(log_dirs);
  const Clock& clock = Shard::current()->clock();
  const Instant deadline = clock.now() + config_.initial_broker_registration_timeout_ms;
  ErrorCode logged = ErrorCode::NONE;
  Instant logged_at{};
  for (;;) {
    const auto response = co_await send_registration(epoch_of_clean_stop.value_or(-1));
    ErrorCode code = response.error_code;
    if (code == ErrorCode::NONE) {
      epoch_ = response.broker_epoch;
      // The session begins with the first heartbeat.  Until then a late registration can replace this one.
      const Beat first = co_await beat(false, false);
      if (first.error != ErrorCode::STALE_BROKER_EPOCH) {
        loading_pauses_.emplace(*Shard::current());
        co_return ConfigResult<>{};
      }
      epoch_ = -1;
      code = ErrorCode::DUPLICATE_BROKER_REGISTRATION;
    }
    std::string cause = cause_of_refusal(code, config_.node_id, cluster_id_);
    if (const auto failures = controller_.remote().failures();
        code == ErrorCode::REQUEST_TIMED_OUT && !failures.empty())
      cause += ": " + failures;
    // A former process of this broker keeps its registration until its session has expired.
    const bool may_pass = code == ErrorCode::REQUEST_TIMED_OUT || code == ErrorCode::DUPLICATE_BROKER_REGISTRATION;
    if (!may_pass || clock.now() >= deadline || is_stop_requested()) {
      co_await explain_refusal(code);
      co_return invalid_config(fmt::format("Cannot register with the controller ({}): {}", wire::name(code), cause));
    }
    if (std::exchange(logged, code) != code || clock.now() >= logged_at + kWaitingLogInterval) {
      logged_at = clock.now();
      log_info("Waiting for the registration with the controller", field("why", wire::name(code)),
               field("cause", cause));
    }
    co_await sleep_until(clock.now() + kRegistrationRetry);
  }
}

Task<wire::BrokerRegistrationResponse> BrokerLifecycle::send_registration(std::int64_t previous_epoch) {
  wire::BrokerRegistrationRequest request;
  request.broker_id = config_.node_id.value;
  request.cluster_id = cluster_id_;
  request.incarnation_id = incarnation_;
  add_listeners(request, advertised_);
  SupportedFeatures features = supported_features();
  if (has_key_source(config_)) features.emplace(kEncryptionFeature, FeatureRange{0, 1});
  features.emplace(kLinksFeature, FeatureRange{0, kLinksLevelMax});
  features.emplace(kLogReportsFeature, FeatureRange{0, 1});
  if (config_.value(kOldClientsKey) == "true") features.emplace(kOldClientsFeature, FeatureRange{0, 1});
  features.insert(marks.begin(), marks.end());
  copy_features(features, request.features);
  request.rack = std::nullopt;
  if (config_.broker_rack) request.rack = *config_.broker_rack;
  request.log_dirs = log_dirs_;
  request.previous_broker_epoch = previous_epoch;
  wire::BrokerRegistrationResponse response;
  const auto reply = co_await controller_.send({request, response});
  if (!reply) response.error_code = ErrorCode::REQUEST_TIMED_OUT;
  co_return response;
}

bool BrokerLifecycle::is_registered_in(const MetadataImage& image) const {
  const BrokerRegistration* const own = image.cluster.broker(config_.node_id);
  return own != nullptr && own->incarnation_id == incarnation_ && own->epoch == epoch_;
}

Task<void> BrokerLifecycle::keep_session() {
  for (;;) {
    const bool is_loading = co_await loading_pauses_->sleep(config_.broker_heartbeat_interval_ms);
    if (!is_loading) co_return;
    co_await beat(false, false);
  }
}

Task<void> BrokerLifecycle::apply(MetadataImagePtr image, const MetadataChanges&) {
  if (image->last_offset.value >= epoch_ && !is_registered_in(*image)) replaced();
  for (const Endpoint& listener : advertised_) {
    troubles().set(Job::tenant_address, "listener " + listener.listener_name,
                   is_unserved(*image, config_, listener.listener_name) ? kUnservedListener : "");
  }
  co_return;
}

// Later metadata assigns roles to the other process.  This one must not take them, for example to lead with its old
// logs.
void BrokerLifecycle::replaced() {
  if (!loading_pauses_) return;  // register_broker() tries again.
  if (std::exchange(is_replaced_, true)) return;
  metadata_.stop();
  stop();
  if (on_replaced) on_replaced(lost_registration_message("broker", config_.node_id));
}

// The response has only an error code.  The controller's ApiVersions has the levels that it has checked.
Task<void> BrokerLifecycle::explain_refusal(wire::ErrorCode code) {
  if (code != wire::ErrorCode::UNSUPPORTED_VERSION) co_return;
  const auto levels = co_await controller_.remote().finalized_features();
  if (!levels) co_return;
  for (const auto& [feature, level] : *levels)
    if (const auto why = unsupported_level(feature, level)) log_error(*why);
}

void BrokerLifecycle::assigned_to_dir(const PartitionKey& key, const Uuid& directory) { assign(key, {directory}); }

Task<bool> BrokerLifecycle::assign_to_dir(PartitionKey key, Uuid directory) {
  Completion<bool> told;
  assign(key, {directory, &told});
  co_return co_await told;
}

void BrokerLifecycle::assign(const PartitionKey& key, Assignment assignment) {
  Assignment& known = assignments_[key];
  if (known.waiting != nullptr) known.waiting->complete(false);
  known = assignment;
  set_level(Level::queued_dir_assignments, std::ssize(assignments_));
  if (std::exchange(is_telling_assignments_, true)) return;
  Shard::current()->tasks().spawn("assign replicas to directories", tell_assignments());
}

namespace {

using DirsResponse = wire::AssignReplicasToDirsResponse;

template <class Assignments>
wire::AssignReplicasToDirsRequest request_of(const Assignments& assignments) {
  std::map<Uuid, std::map<Uuid, std::vector<std::int32_t>>> by_directory;  // Then by topic.
  for (const auto& [key, assignment] : assignments)
    by_directory[assignment.directory][key.topic_id].push_back(key.partition.value);
  wire::AssignReplicasToDirsRequest request;
  for (const auto& [directory, by_topic] : by_directory) {
    auto& dir = request.directories.emplace_back();
    dir.id = directory;
    for (const auto& [topic_id, partitions] : by_topic) {
      auto& topic = dir.topics.emplace_back();
      topic.topic_id = topic_id;
      for (const std::int32_t partition : partitions) topic.partitions.emplace_back().partition_index = partition;
    }
  }
  return request;
}

std::set<PartitionKey> accepted_in(const DirsResponse& response) {
  std::set<PartitionKey> accepted;
  if (response.error_code != wire::ErrorCode::NONE) return accepted;
  for (const auto& dir : response.directories)
    for (const auto& topic : dir.topics)
      for (const auto& partition : topic.partitions)
        if (partition.error_code == wire::ErrorCode::NONE)
          accepted.insert({topic.topic_id, PartitionId{partition.partition_index}});
  return accepted;
}

}  // namespace

Task<void> BrokerLifecycle::tell_assignments() {
  while (!assignments_.empty()) {
    Assignments telling;  // At most as many as in one request of Kafka.
    while (!assignments_.empty() && telling.size() < kAssignmentsPerRequestMax)
      telling.insert(assignments_.extract(assignments_.begin()));
    auto request = request_of(telling);
    request.broker_id = config_.node_id.value;
    request.broker_epoch = epoch_;
    DirsResponse response;
    const auto reply = co_await controller_.send({request, response});
    if (!reply) log_warn("Failed to report the directories of replicas", field("error", reply.error().message()));
    std::set<PartitionKey> accepted;
    if (reply) accepted = accepted_in(response);
    // Before metadata.version 17, the cluster does not record directories.
    const bool is_untracked = reply && response.error_code == wire::ErrorCode::UNSUPPORTED_VERSION;
    const bool must_repeat = !reply && !is_stopping_;
    for (const auto& [key, assignment] : telling) {
      if (assignment.waiting != nullptr) {
        assignment.waiting->complete(is_untracked || accepted.contains(key));
      } else if (must_repeat) {
        assignments_.emplace(key, assignment);  // Unless there is a newer report.
      }
    }
    if (must_repeat) co_await sleep_until(Shard::current()->clock().now() + kRegistrationRetry);
  }
  is_telling_assignments_ = false;
  set_level(Level::queued_dir_assignments, 0);
}

void BrokerLifecycle::dir_failed(const Uuid& directory) {
  if (offline_dirs_.insert(directory).second && !untold_since_) untold_since_ = Shard::current()->clock().now();
  beat_soon();
}

void BrokerLifecycle::set_cordoned_dirs(std::vector<Uuid> directories) {
  if (directories == cordoned_dirs_) return;
  cordoned_dirs_ = std::move(directories);
  beat_soon();
}

void BrokerLifecycle::beat_soon() {
  heartbeat_now_ = true;
  if (sleeping_ != nullptr) sleeping_->wake();
}

Task<BrokerLifecycle::Beat> BrokerLifecycle::beat(bool want_fence, bool want_shutdown) {
  wire::BrokerHeartbeatRequest request;
  request.broker_id = config_.node_id.value;
  request.broker_epoch = epoch_;
  request.current_metadata_offset = metadata_.published()->last_offset.value;
  request.want_fence = want_fence || stays_fenced;
  request.want_shut_down = want_shutdown;
  request.offline_log_dirs.assign(offline_dirs_.begin(), offline_dirs_.end());
  // Below this level the controller may be of a release whose heartbeats lack the field.
  if (metadata_.published()->features.level_of(kMetadataVersionFeature) >= kCordonedLogDirsLevel)
    request.cordoned_log_dirs = cordoned_dirs_;
  wire::BrokerHeartbeatResponse response;
  const auto reply = co_await controller_.send({request, response});
  const ErrorCode error = reply ? response.error_code : ErrorCode::REQUEST_TIMED_OUT;
  if (error == ErrorCode::STALE_BROKER_EPOCH || error == ErrorCode::BROKER_ID_NOT_REGISTERED) replaced();
  co_return Beat{error, response.is_fenced, response.should_shut_down};
}

Task<ConfigResult<>> BrokerLifecycle::unfence() {
  for (;;) {
    // The controller unfences only a broker that has read its own registration.
    co_await metadata_.until_published(Offset{epoch_ + 1}, kPublishTimeout);
    const Beat response = co_await beat(false, false);
    const bool has_responded = response.error != ErrorCode::REQUEST_TIMED_OUT;
    if (response.error == ErrorCode::NONE && !response.is_fenced) co_return ConfigResult<>{};
    if (has_responded && response.error != ErrorCode::NONE)
      co_return invalid_config(
          fmt::format("The controller did not unfence this broker: {}", wire::name(response.error)));
    if (is_stop_requested()) co_return invalid_config("Stopped before the controller had unfenced this broker");
    if (!has_responded) log_info("Waiting for a controller to unfence this broker");
    co_await sleep_until(Shard::current()->clock().now() + (has_responded ? kRetryInterval : kRegistrationRetry));
  }
}

// Waits only for its own heartbeat.  The time that one takes counts towards the interval, and a failed one is repeated
// soon, so that a session survives the loss of several.
Task<void> BrokerLifecycle::keep_alive() {
  const Clock& clock = Shard::current()->clock();
  const std::chrono::milliseconds interval = config_.broker_heartbeat_interval_ms;
  LogRateLimiter limiter;
  Instant next = clock.now() + interval;
  while (!is_stopping_) {
    Sleep sleep(Shard::current()->timers(), heartbeat_now_ ? clock.now() : next);
    sleeping_ = &sleep;
    co_await sleep;
    sleeping_ = nullptr;
    if (is_stopping_) co_return;
    heartbeat_now_ = false;
    next = clock.now() + interval;
    const auto failed_since = std::exchange(untold_since_, std::nullopt);
    const Beat response = co_await beat(false, false);
    if (is_stopping_) co_return;
    if (response.error == ErrorCode::NONE) {
      if (lacks_directories() && !std::exchange(is_reporting_directories_, true))
        Shard::current()->tasks().spawn("report the log directories", report_directories());
      continue;
    }
    next = std::min<Instant>(next, clock.now() + kRegistrationRetry);
    if (limiter.admits(clock.now()))
      log_warn("Heartbeat failed", field("error", wire::name(response.error)), field("left_out", limiter.left_out()));
    if (failed_since) untold_since_ = failed_since;
    if (failed_since && *failed_since + config_.log_dir_failure_timeout_ms < clock.now() && on_untold) on_untold();
  }
}

// Returns whether this broker registered before an upgrade to the level that records directories (KIP-858).
bool BrokerLifecycle::lacks_directories() const {
  const MetadataImage& image = *metadata_.published();
  const BrokerRegistration* const own = image.cluster.broker(config_.node_id);
  return image.features.level_of(kMetadataVersionFeature) >= kDirectoryAssignmentLevel && own != nullptr &&
         own->epoch == epoch_ && own->log_dirs.empty();
}

// Amends the registration, which keeps its epoch.  After a failure the next heartbeat begins another attempt.
Task<void> BrokerLifecycle::report_directories() {
  const auto response = co_await send_registration(epoch_);
  is_reporting_directories_ = false;
  if (response.error_code != ErrorCode::NONE) {
    log_warn("Failed to report the log directories", field("error", wire::name(response.error_code)));
  } else if (response.broker_epoch != epoch_) {
    replaced();  // The registration was removed or replaced since the last heartbeat.
  }
}

void BrokerLifecycle::stop() {
  is_stopping_ = true;
  if (loading_pauses_) loading_pauses_->stop();
  if (sleeping_ != nullptr) sleeping_->wake();
}

Task<void> BrokerLifecycle::controlled_shutdown() {
  stop();
  if (epoch_ < 0 || is_replaced_) co_return;
  for (int beats = 0; beats < kShutdownBeatsMax; ++beats) {
    const Beat response = co_await beat(false, true);
    if (response.error != ErrorCode::NONE) co_return;
    if (response.should_shut_down) {
      on_replaced = nullptr;  // The session has ended, so another registration with this id is no failure.
      co_return;
    }
    co_await sleep_until(Shard::current()->clock().now() + kRetryInterval);
  }
  log_warn("Controlled shutdown timed out: stopping without it");
}

}  // namespace muir::server
