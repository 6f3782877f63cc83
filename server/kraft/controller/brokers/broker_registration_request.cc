#include "server/kraft/controller/brokers/broker_registration_request.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "server/kraft/controller/partitions/leader_updates.h"
#include "server/metadata/image/registration_fields.h"
#include "server/metadata/links/link_record.h"

namespace muir::server {
namespace {

using wire::ErrorCode;
using RegistrationRequest = wire::BrokerRegistrationRequest;

// Returns whether the broker in the controller's own process registers, and no other has sent a heartbeat with its id.
// The session then is that of a former process of this node, which has ended.
bool succeeds_own_process(const DecideContext& context, NodeId id) {
  return context.settings.has_own_broker && id == context.settings.node_id && context.request.principal == nullptr &&
         !context.heartbeats.was_heard(id);
}

// Whether another process that holds this broker id may still be alive.
ApiError problem_with_identity(const DecideContext& context, const RegistrationRequest& request) {
  if (request.cluster_id != context.settings.cluster_id) {
    return {ErrorCode::INCONSISTENT_CLUSTER_ID, fmt::format("Expected cluster ID {}, but got cluster ID {}",
                                                            context.settings.cluster_id, request.cluster_id)};
  }
  const NodeId id{request.broker_id};
  const auto* existing = context.image().cluster.broker(id);
  if (existing != nullptr && context.heartbeats.has_valid_session(id, context.request.now) &&
      existing->incarnation_id != request.incarnation_id && !succeeds_own_process(context, id)) {
    return {ErrorCode::DUPLICATE_BROKER_REGISTRATION,
            "Another broker is registered with that broker id. If the broker was recently restarted this should "
            "self-resolve once the heartbeat manager expires the broker's session."};
  }
  if (request.is_migrating_zk_broker)
    return {ErrorCode::BROKER_ID_NOT_REGISTERED, "Controller does not support registering ZK brokers."};
  return {};
}

ApiError invalid_registration(std::string message) { return {ErrorCode::INVALID_REGISTRATION, std::move(message)}; }

ApiError problem_with_directories(const DecideContext& context, const RegistrationRequest& request) {
  if (context.metadata_version() < kDirectoryAssignmentLevel) return {};
  if (request.log_dirs.empty()) return invalid_registration("No directories specified in request");
  if (std::any_of(request.log_dirs.begin(), request.log_dirs.end(), is_reserved_directory))
    return invalid_registration("Reserved directory ID in request");
  const std::set<Uuid> distinct(request.log_dirs.begin(), request.log_dirs.end());
  if (distinct.size() != request.log_dirs.size()) return invalid_registration("Duplicate directory ID in request");
  for (const auto& [id, broker] : context.image().cluster.brokers()) {
    if (id == NodeId{request.broker_id}) continue;
    for (const auto& directory : broker->log_dirs) {
      if (distinct.contains(directory)) {
        return invalid_registration(
            fmt::format("Broker {} is already registered with directory {}", id.value, directory.to_string()));
      }
    }
  }
  return {};
}

ApiError problem_with_feature(std::string_view name, FeatureRange range, FeatureLevel finalized) {
  if (range.contains(finalized)) return {};
  return {ErrorCode::UNSUPPORTED_VERSION,
          fmt::format("Unable to register because the broker does not support finalized version {} of {}. The broker "
                      "wants a version between {} and {}, inclusive.",
                      finalized, name, range.min, range.max)};
}

// Every finalized feature has to lie within what the broker supports, also those that it does not mention.
ApiError problem_with_features(const DecideContext& context, const RegistrationRequest& request) {
  const auto& features = context.image().features;
  std::map<std::string_view, FeatureLevel> unverified(features.finalized().begin(), features.finalized().end());
  unverified[kKRaftVersionFeature] = context.request.kraft_version;
  bool has_metadata_version = false;
  for (const auto& feature : request.features) {
    const auto finalized =
        feature.name == kKRaftVersionFeature ? context.request.kraft_version : features.level_of(feature.name);
    const FeatureRange range{feature.min_supported_version, feature.max_supported_version};
    auto problem = problem_with_feature(feature.name, range, finalized);
    if (problem.failed()) return problem;
    unverified.erase(feature.name);
    has_metadata_version |= feature.name == kMetadataVersionFeature;
  }
  if (!has_metadata_version) return invalid_registration("Request features do not contain 'metadata.version'");
  for (const auto& [name, level] : unverified) {
    auto problem = level == 0 ? ApiError() : problem_with_feature(name, {0, 0}, level);
    if (problem.failed()) return problem;
  }
  return {};
}

// A broker without links would let clients write into copies.
ApiError problem_with_links(const DecideContext& context, const RegistrationRequest& request) {
  std::int16_t level = 0;
  for (const auto& feature : request.features)
    if (feature.name == kLinksFeature) level = feature.max_supported_version;
  for (const LinkRecord& link : all_links(context.image())) {
    if (!is_unfinished(link) || links_level_of(link) <= level) continue;
    return {ErrorCode::UNSUPPORTED_VERSION,
            fmt::format("The broker does not support links like {}. It can join when that is promoted or deleted.",
                        link.name)};
  }
  return {};
}

ApiError problem_with_registration(const DecideContext& context, const RegistrationRequest& request) {
  auto problem = problem_with_identity(context, request);
  if (!problem.failed()) problem = problem_with_directories(context, request);
  if (!problem.failed()) problem = problem_with_features(context, request);
  if (!problem.failed()) problem = problem_with_links(context, request);
  return problem;
}

// Returns a directory of the former registration that the request lacks, if the request has a new one as well.
std::optional<Uuid> replaced_directory(const BrokerRegistration& former, const RegistrationRequest& request) {
  const std::set<Uuid> before(former.log_dirs.begin(), former.log_dirs.end());
  const std::set<Uuid> after(request.log_dirs.begin(), request.log_dirs.end());
  const auto missing = std::ranges::find_if(before, [&](const Uuid& id) { return !after.contains(id); });
  if (missing == before.end() || std::ranges::includes(before, after)) return std::nullopt;
  return *missing;
}

wire::RegisterBrokerRecord registration_record(const DecideContext& context, const RegistrationRequest& request) {
  wire::RegisterBrokerRecord record;
  record.broker_id = request.broker_id;
  record.is_migrating_zk_broker = request.is_migrating_zk_broker;
  record.incarnation_id = request.incarnation_id;
  record.rack = request.rack;
  copy_endpoints(request.listeners, record.end_points);
  copy_features(request.features, record.features);
  if (context.metadata_version() >= kDirectoryAssignmentLevel) record.log_dirs = request.log_dirs;
  return record;
}

}  // namespace

Decision<wire::BrokerRegistrationResponse> decide_broker_registration(const DecideContext& context,
                                                                      const RegistrationRequest& request) {
  Decision<wire::BrokerRegistrationResponse> decision;
  decision.is_atomic = false;
  const auto problem = problem_with_registration(context, request);
  if (problem.failed()) {
    decision.response.error_code = problem.code;
    decision.reason = problem.message.value_or("");
    return decision;
  }
  auto records = RecordBatch::unlimited();
  auto record = registration_record(context, request);
  const NodeId id{request.broker_id};
  const auto* existing = context.image().cluster.broker(id);
  if (existing != nullptr && existing->incarnation_id == request.incarnation_id) {
    record.fenced = existing->is_fenced;  // The same process amends what it said.
    record.in_controlled_shutdown = existing->is_in_controlled_shutdown;
    record.broker_epoch = existing->epoch;
  } else {
    // Only v3 and later can tell of a clean shutdown.
    const bool is_clean = context.request.api_version >= 3 &&
                          (existing == nullptr ? -2 : existing->epoch) == request.previous_broker_epoch;
    const auto missing = existing == nullptr ? std::nullopt : replaced_directory(*existing, request);
    if (missing) assign_to_missing_directory(context, id, *missing, records);
    end_incarnation(context, id, is_clean, records);
    decision.reason = fmt::format("a new process of broker {} has registered", id.value);
    record.broker_epoch = context.request.next_offset.value;
  }
  records.add(record, register_broker_record_version(context.metadata_version()));
  decision.response.error_code = records.problem().code;
  if (records.problem().failed()) return decision;
  decision.response.broker_epoch = record.broker_epoch;
  decision.records = records.take();
  return decision;
}

Decision<wire::UnregisterBrokerResponse> decide_unregister_broker(const DecideContext& context,
                                                                  const wire::UnregisterBrokerRequest& request) {
  Decision<wire::UnregisterBrokerResponse> decision;
  decision.is_atomic = false;
  decision.response.error_message.reset();
  const NodeId id{request.broker_id};
  const auto* broker = context.image().cluster.broker(id);
  if (broker == nullptr) {
    decision.response.error_code = ErrorCode::BROKER_ID_NOT_REGISTERED;
    decision.response.error_message =
        decision.texts.keep(fmt::format("Broker ID {} is not currently registered", request.broker_id));
    return decision;
  }
  RecordBatch records;
  remove_broker(context, id, broker->epoch, records);
  decision.reason = fmt::format("broker {} was unregistered", id.value);
  decision.response.error_code = records.problem().code;
  decision.response.error_message = decision.texts.keep(records.problem().message);
  if (!records.problem().failed()) decision.records = records.take();
  return decision;
}

Decision<wire::ControllerRegistrationResponse> decide_controller_registration(
    const DecideContext& context, const wire::ControllerRegistrationRequest& request) {
  Decision<wire::ControllerRegistrationResponse> decision;
  auto& response = decision.response;
  response.error_message.reset();
  if (context.metadata_version() < kControllerRegistrationLevel) {
    response.error_code = ErrorCode::UNSUPPORTED_VERSION;
    response.error_message = "The current MetadataVersion is too old to support controller registrations.";
    return decision;
  }
  wire::RegisterControllerRecord record;
  record.controller_id = request.controller_id;
  record.incarnation_id = request.incarnation_id;
  copy_endpoints(request.listeners, record.end_points);
  copy_features(request.features, record.features);
  RecordBatch records;
  records.add(record);
  response.error_code = records.problem().code;
  if (!records.problem().failed()) decision.records = records.take();
  return decision;
}

Decision<wire::UnregisterControllerResponse> decide_unregister_controller(
    const DecideContext& context, const wire::UnregisterControllerRequest& request) {
  Decision<wire::UnregisterControllerResponse> decision;
  auto& response = decision.response;
  const NodeId id{request.controller_id};
  if (id == context.settings.node_id) {
    response.error_code = ErrorCode::INVALID_REQUEST;
    response.error_message = "Controller cannot unregister itself while it is active.";
  } else if (context.metadata_version() < kControllerUnregistrationLevel) {
    response.error_code = ErrorCode::UNSUPPORTED_VERSION;
    response.error_message = "The current MetadataVersion is too old to support controller unregistration.";
  } else if (context.image().cluster.controller(id) == nullptr) {
    response.error_code = ErrorCode::CONTROLLER_ID_NOT_REGISTERED;
    response.error_message =
        decision.texts.keep(fmt::format("Controller ID {} is not currently registered.", id.value));
  } else {
    wire::UnregisterControllerRecord record;
    record.controller_id = id.value;
    RecordBatch records;
    records.add(record);
    decision.records = records.take();
  }
  return decision;
}

}  // namespace muir::server
