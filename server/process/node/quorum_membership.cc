#include "server/process/node/quorum_membership.h"

#include "server/kraft/channel/registration_fields.h"
#include "server/metadata/image/supported_features.h"
#include "server/runtime/log.h"
#include "wire/schema/add_raft_voter_request.h"
#include "wire/schema/add_raft_voter_response.h"
#include "wire/schema/remove_raft_voter_request.h"
#include "wire/schema/remove_raft_voter_response.h"
#include "wire/schema/update_raft_voter_request.h"
#include "wire/schema/update_raft_voter_response.h"

namespace muir::server {
namespace {

void log_result(std::string_view what, const Result<ResponseFrame>& reply, wire::ErrorCode error) {
  const bool is_done = reply && error == wire::ErrorCode::NONE;
  if (is_done) return log_info(what);
  log_info("Failed to change the controllers of the quorum: trying again", field("change", what),
           field("error", reply ? std::string(wire::name(error)) : reply.error().message()));
}

}  // namespace

Task<void> QuorumMembership::keep(std::vector<Endpoint> endpoints, ControllerServer& controller) {
  endpoints_ = std::move(endpoints);
  while (!is_stopping_) {
    co_await check(controller.is_undisputed());
    if (is_stopping_) co_return;
    Sleep sleep(Shard::current()->timers(), shared_.clock.now() + shared_.config->controller_quorum_fetch_timeout_ms);
    sleeping_ = &sleep;
    co_await sleep;
    sleeping_ = nullptr;
    if (is_stopping_) co_return;
    const bool is_registered = co_await controller.keep_registration();
    if (!is_registered) co_return;  // It must not take the place of its successor among the voters.
  }
}

void QuorumMembership::stop() {
  is_stopping_ = true;
  if (sleeping_ != nullptr) sleeping_->wake();
}

Task<void> QuorumMembership::check(bool may_replace) {
  if (shared_.active_controller.id() == shared_.config->node_id) co_return;
  const auto voter = co_await call(shared_.controller_shard, [this] { return known_voter(); });
  if (voter && voter->key.directory_id.is_zero()) {  // A static voter has no directory id.
    if (reported_in_ != shared_.active_controller.get().epoch) co_await update();
    co_return;
  }
  if (voter && !may_replace) co_return;
  if (voter && voter->key.directory_id == shared_.directories.metadata_directory_id) {
    if (!has_own_endpoints(*voter)) co_await update();
    co_return;
  }
  if (!shared_.config->controller_quorum_auto_join_enable) co_return;
  if (voter) {
    co_await remove(voter->key);  // The disk that this node had before.
  } else {
    co_await add();
  }
}

Task<std::optional<storage::Voter>> QuorumMembership::known_voter() {
  const storage::Voter* const voter = shared_.quorum->voters().find(shared_.config->node_id);
  if (voter == nullptr) co_return std::nullopt;
  co_return *voter;
}

bool QuorumMembership::has_own_endpoints(const storage::Voter& voter) const {
  const auto is_known = [&voter](const Endpoint& own) {
    return std::ranges::count(voter.endpoints, storage::Endpoint{own.listener_name, own.host, own.port}) > 0;
  };
  return voter.endpoints.size() == endpoints_.size() && std::ranges::all_of(endpoints_, is_known);
}

Task<void> QuorumMembership::update() {
  const Epoch epoch = shared_.active_controller.get().epoch;
  const FeatureRange versions = supported_features().at(std::string(kKRaftVersionFeature));
  wire::UpdateRaftVoterRequest request;
  request.cluster_id = shared_.directories.cluster_id;
  request.current_leader_epoch = epoch.value;
  request.voter_id = shared_.config->node_id.value;
  request.voter_directory_id = shared_.directories.metadata_directory_id;
  request.k_raft_version_feature.min_supported_version = versions.min;
  request.k_raft_version_feature.max_supported_version = versions.max;
  add_listeners(request, endpoints_);
  wire::UpdateRaftVoterResponse response;
  const auto reply = co_await shared_.remote_controller->send(MessagePair(request, response));
  // The leader is of a release that cannot upgrade a static quorum.
  const bool is_unwanted = reply && response.error_code == wire::ErrorCode::UNSUPPORTED_VERSION;
  if (is_unwanted || (reply && response.error_code == wire::ErrorCode::NONE)) reported_in_ = epoch;
  if (!is_unwanted) log_result("Reported the endpoints to the quorum of controllers", reply, response.error_code);
}

Task<void> QuorumMembership::add() {
  wire::AddRaftVoterRequest request;
  request.cluster_id = shared_.directories.cluster_id;
  request.timeout_ms = static_cast<std::int32_t>(shared_.config->controller_quorum_request_timeout_ms.count());
  request.voter_id = shared_.config->node_id.value;
  request.voter_directory_id = shared_.directories.metadata_directory_id;
  add_listeners(request, endpoints_);
  wire::AddRaftVoterResponse response;
  const auto reply = co_await shared_.remote_controller->send(MessagePair(request, response));
  log_result("Joined the quorum of controllers", reply, response.error_code);
}

Task<void> QuorumMembership::remove(storage::ReplicaKey voter) {
  wire::RemoveRaftVoterRequest request;
  request.cluster_id = shared_.directories.cluster_id;
  request.voter_id = voter.id.value;
  request.voter_directory_id = voter.directory_id;
  wire::RemoveRaftVoterResponse response;
  const auto reply = co_await shared_.remote_controller->send(MessagePair(request, response));
  log_result("Removed the former disk of this node from the quorum of controllers", reply, response.error_code);
}

}  // namespace muir::server
