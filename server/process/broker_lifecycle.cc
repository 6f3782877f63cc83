#include "server/process/broker_lifecycle.h"

#include "server/config/encryption_settings.h"
#include "server/metadata/registration_fields.h"
#include "server/metadata/supported_features.h"
#include "server/metrics/shard_metrics.h"
#include "server/process/registration_fields.h"
#include "server/process/stop_signals.h"
#include "server/quorum/unsupported_metadata.h"
#include "server/runtime/log.h"
#include "wire/schema/assign_replicas_to_dirs_request.h"
#include "wire/schema/assign_replicas_to_dirs_response.h"
#include "wire/schema/broker_heartbeat_request.h"
#include "wire/schema/broker_heartbeat_response.h"
#include "wire/schema/broker_registration_request.h"
#include "wire/schema/broker_registration_response.h"

namespace muir::server {
namespace {

// The interval of heartbeats while this broker waits to be unfenced or to shut down.
constexpr std::chrono::milliseconds kRetryInterval{10};
constexpr std::chrono::seconds kPublishTimeout{1};
constexpr int kShutdownBeatsMax = 500;
constexpr std::size_t kAssignmentsPerRequestMax = 2250;

Error refused(std::string_view what, wire::ErrorCode code) {
  log_error("The controller rejected a request", field("request", what), field("error", wire::name(code)));
  return make_error_code(boost::system::errc::operation_not_permitted);
}

}  // namespace

BrokerLifecycle::BrokerLifecycle(const BrokerConfig& config, std::string cluster_id, ControllerChannel& controller,
                                 MetadataPublisher& metadata)
    : config_(config), cluster_id_(std::move(cluster_id)), controller_(controller), metadata_(metadata) {}

Task<Result<void>> BrokerLifecycle::register_broker(std::vector<Endpoint> advertised, std::vector<Uuid> log_dirs,
                                                    std::optional<std::int64_t> epoch_of_clean_stop) {
  advertised_ = std::move(advertised);
  log_dirs_ = std::move(log_dirs);
  co_return co_await send_registration(epoch_of_clean_stop.value_or(-1));
}

Task<Result<void>> BrokerLifecycle::send_registration(std::int64_t previous_epoch) {
  wire::BrokerRegistrationRequest request;
  request.broker_id = config_.node_id.value;
  request.cluster_id = cluster_id_;
  request.incarnation_id = incarnation_;
  add_listeners(request, advertised_);
  SupportedFeatures features = supported_features();
  if (has_key_source(config_)) features.emplace(kEncryptionFeature, FeatureRange{0, 1});
  copy_features(features, request.features);
  request.rack = std::nullopt;
  if (config_.broker_rack) request.rack = *config_.broker_rack;
  request.log_dirs = log_dirs_;
  request.previous_broker_epoch = previous_epoch;
  const Clock& clock = Shard::current()->clock();
  const Instant deadline = clock.now() + config_.initial_broker_registration_timeout_ms;
  for (;;) {
    wire::BrokerRegistrationResponse response;
    const auto reply = co_await controller_.send({request, response});
    const wire::ErrorCode code = reply ? response.error_code : wire::ErrorCode::REQUEST_TIMED_OUT;
    if (code == wire::ErrorCode::NONE) {
      epoch_ = response.broker_epoch;
      co_return ok();
    }
    // A former process of this broker keeps its registration until its session has expired.
    const bool may_pass = !reply || code == wire::ErrorCode::DUPLICATE_BROKER_REGISTRATION;
    if (!may_pass || clock.now() >= deadline || is_stop_requested()) {
      const Error error = refused("BrokerRegistration", code);
      co_await explain_refusal(code);
      co_return error;
    }
    log_info("Waiting for the registration with the controller", field("why", wire::name(code)));
    co_await sleep_until(clock.now() + kRegistrationRetry);
  }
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

Task<Result<BrokerLifecycle::Beat>> BrokerLifecycle::beat(bool want_fence, bool want_shutdown) {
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
  if (!reply) co_return reply.error();
  is_unknown_ = response.error_code == wire::ErrorCode::STALE_BROKER_EPOCH ||
                response.error_code == wire::ErrorCode::BROKER_ID_NOT_REGISTERED;
  if (response.error_code != wire::ErrorCode::NONE) co_return refused("BrokerHeartbeat", response.error_code);
  co_return Beat{response.is_fenced, response.should_shut_down};
}

Task<Result<void>> BrokerLifecycle::unfence() {
  for (;;) {
    // The controller unfences only a broker that has read its own registration.
    co_await metadata_.until_published(Offset{epoch_ + 1}, kPublishTimeout);
    const auto response = co_await beat(false, false);
    if (response && !response->is_fenced) co_return ok();
    if (!response && !is_controller_missing(response.error())) co_return response.error();
    if (is_stop_requested()) co_return make_error_code(boost::system::errc::operation_canceled);
    if (!response) log_info("Waiting for a controller to unfence this broker");
    co_await sleep_until(Shard::current()->clock().now() + (response ? kRetryInterval : kRegistrationRetry));
  }
}

Task<void> BrokerLifecycle::keep_alive() {
  const Clock& clock = Shard::current()->clock();
  while (!is_stopping_) {
    const auto pause = heartbeat_now_ ? std::chrono::milliseconds{0} : config_.broker_heartbeat_interval_ms;
    heartbeat_now_ = false;
    Sleep sleep(Shard::current()->timers(), clock.now() + pause);
    sleeping_ = &sleep;
    co_await sleep;
    sleeping_ = nullptr;
    if (is_stopping_) co_return;
    heartbeat_now_ = false;
    const auto failed_since = std::exchange(untold_since_, std::nullopt);
    const auto response = co_await beat(false, false);
    if (response && lacks_directories()) co_await register_again();
    if (response) continue;
    log_warn("Heartbeat failed", field("error", response.error().message()));
    if (std::exchange(is_unknown_, false)) {  // UnregisterBroker has removed the registration.
      log_warn("Registering again: the controller does not know this broker any more");
      co_await register_again();
    }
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

Task<void> BrokerLifecycle::register_again() {
  const auto registered = co_await send_registration(epoch_);
  if (!registered) log_error("Failed to register again", field("error", registered.error().message()));
}

void BrokerLifecycle::stop() {
  is_stopping_ = true;
  if (sleeping_ != nullptr) sleeping_->wake();
}

Task<void> BrokerLifecycle::controlled_shutdown() {
  stop();
  if (epoch_ < 0) co_return;
  for (int beats = 0; beats < kShutdownBeatsMax; ++beats) {
    const auto response = co_await beat(false, true);
    if (!response || response->should_shut_down) co_return;
    co_await sleep_until(Shard::current()->clock().now() + kRetryInterval);
  }
  log_warn("Controlled shutdown timed out: stopping without it");
}

}  // namespace muir::server
