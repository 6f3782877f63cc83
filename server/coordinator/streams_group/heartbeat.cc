#include "server/coordinator/streams_group/heartbeat.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/coordinator/group/topics_hash.h"
#include "server/coordinator/streams_group/description.h"
#include "server/coordinator/streams_group/reconciliation.h"
#include "server/coordinator/streams_group/records.h"
#include "server/coordinator/streams_group/target_assignment.h"

namespace muir::server::streams {
namespace {

using wire::ErrorCode;
using Request = wire::StreamsGroupHeartbeatRequest;
using Response = wire::StreamsGroupHeartbeatResponse;

constexpr std::int16_t kFirstWithMissingClientTags = 1;

// Returns the refusal of a request that is not a join and does not come from a member of the group.
MaybeRefusal check_membership(const Members& members, const Request& request) {
  if (!request.instance_id) {
    if (members.find(request.member_id) != nullptr) return std::nullopt;
    return ApiError{ErrorCode::UNKNOWN_MEMBER_ID,
                    fmt::format("Member {} is not a member of group {}.", request.member_id, request.group_id)};
  }
  const std::string* owner = members.id_of_instance(*request.instance_id);
  if (owner == nullptr) {
    return ApiError{ErrorCode::UNKNOWN_MEMBER_ID, fmt::format("Instance id {} is unknown.", *request.instance_id)};
  }
  if (*owner == request.member_id) return std::nullopt;
  return ApiError{ErrorCode::FENCED_INSTANCE_ID,
                  fmt::format("Static member {} with instance id {} was fenced by member {}.", request.member_id,
                              *request.instance_id, *owner)};
}

// The previous epoch is accepted if the member has no task that it should not have: it has only missed a response.
MaybeRefusal check_epoch(const CurrentAssignment& current, const Request& request) {
  const std::int32_t epoch = request.member_epoch;
  if (epoch == current.epoch) return std::nullopt;
  if (epoch < current.epoch && epoch == current.previous_epoch && OwnedTasks(request).are_all_in(current.assigned)) {
    return std::nullopt;
  }
  return ApiError{ErrorCode::FENCED_MEMBER_EPOCH,
                  fmt::format("The streams group member has a {} member epoch ({}) than the one known by the group "
                              "coordinator ({}). The member must abandon all its partitions and rejoin.",
                              epoch > current.epoch ? "greater" : "smaller", epoch, current.epoch)};
}

MaybeRefusal check_tasks_exist(const OwnedTasks& owned, const ConfiguredTopology& configured) {
  if (!owned.are_reported() || !configured.is_ready()) return std::nullopt;
  for (const Role role : kRoles) {
    for (const auto& ids : owned.in_role(role)) {
      const auto found = configured.subtopologies.find(ids.subtopology_id);
      if (found == configured.subtopologies.end()) {
        return ApiError{ErrorCode::INVALID_REQUEST,
                        fmt::format("Subtopology {} does not exist in the topology.", ids.subtopology_id)};
      }
      const std::int32_t count = found->second.task_count;
      for (const std::int32_t partition : ids.partitions) {
        if (partition >= 0 && partition < count) continue;
        return ApiError{ErrorCode::INVALID_REQUEST,
                        fmt::format("Task {} for subtopology {} is invalid. Number of tasks for this subtopology: {}",
                                    partition, ids.subtopology_id, count)};
      }
    }
  }
  return std::nullopt;
}

MaybeRefusal read_offsets(const std::optional<std::vector<Request::TaskOffset>>& listed, TaskOffsets& offsets) {
  if (!listed) return std::nullopt;
  for (const auto& one : *listed) {
    if (offsets.emplace(TaskId{std::string(one.subtopology_id), one.partition}, one.offset).second) continue;
    return ApiError{ErrorCode::INVALID_REQUEST,
                    fmt::format("Task offsets contain a duplicate entry for subtopology {} and partition {}.",
                                one.subtopology_id, one.partition)};
  }
  return std::nullopt;
}

// A field that the request leaves out has not changed.
MemberMetadata updated(MemberMetadata metadata, const HeartbeatCommand& command) {
  const Request& request = command.request;
  if (request.instance_id) metadata.instance_id = request.instance_id;
  if (request.rack_id) metadata.rack_id = request.rack_id;
  metadata.client_id = command.client_id;
  metadata.client_host = command.client_host;
  if (request.rebalance_timeout_ms != -1) metadata.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.topology) metadata.topology_epoch = request.topology->epoch;
  if (request.process_id) metadata.process_id = *request.process_id;
  if (request.member_epoch == kJoinEpoch) metadata.user_endpoint.reset();
  if (const auto& endpoint = request.user_endpoint)
    metadata.user_endpoint = {std::string(endpoint->host), endpoint->port};
  if (request.client_tags) {
    metadata.client_tags.clear();
    for (const auto& tag : *request.client_tags) metadata.client_tags.emplace(tag.key, tag.value);
  }
  return metadata;
}

auto assignment_inputs(const MemberMetadata& metadata) {
  return std::tie(metadata.topology_epoch, metadata.rack_id, metadata.client_tags, metadata.process_id);
}

void note_shutdown_request(Group& group, const Request& request) {
  auto& requester = group.transient.shutdown_requester;
  if (request.shutdown_application && !requester) requester = request.member_id;
}

MaybeRefusal leave(const GroupContext& context, const Request& request, HeartbeatReply& reply) {
  // A member that has been fenced can still ask the others to shut down.
  if (!context.group.is_empty()) note_shutdown_request(context.group, request);
  if (auto refusal = check_membership(context.group.members, request)) return refusal;
  if (request.member_epoch == kLeaveEpoch) {
    remove_member(context, request.member_id);
  } else {
    CurrentAssignment current = context.group.members.find(request.member_id)->current;
    current.epoch = kStaticLeaveEpoch;
    current.revoking.clear();
    for (auto& [task, epoch] : current.assigned) epoch = 0;
    RecordWriter(context.group_id, context.effects).current(request.member_id, current);
    context.timers.cancel(revocation_timer(context.group_id, request.member_id));
  }
  reply.response.member_id = reply.keep(request.member_id);
  reply.response.member_epoch = request.member_epoch;
  return std::nullopt;
}

// One heartbeat of a member that joins or stays.  The group changes only when the records are replayed, so each step
// leaves what it has decided in a field for the steps after it.
class Heartbeat {
 public:
  Heartbeat(const GroupContext& context, const HeartbeatCommand& command, HeartbeatReply& reply)
      : context_(context),
        group_(context.group),
        command_(command),
        request_(command.request),
        owned_(request_),
        config_(context.cluster.config_of(context.group_id)),
        records_(context.group_id, context.effects),
        reply_(reply),
        metadata_(group_.metadata) {}

  MaybeRefusal decide() {
    if (auto refusal = is_join() ? admit_member() : find_member()) return refusal;
    update_member();
    if (auto refusal = match_topology()) return refusal;
    if (auto refusal = check_tasks_exist(owned_, configured())) return refusal;
    if (auto refusal = note_offsets()) return refusal;
    update_group_epoch();
    update_target();
    if (auto refusal = reconcile()) return refusal;
    context_.timers.set(session_timer(context_.group_id, request_.member_id),
                        context_.now.instant + config_->duration("streams.session.timeout.ms"));
    note_shutdown_request(group_, request_);
    respond();
    add_statuses();
    return std::nullopt;
  }

 private:
  bool is_join() const { return request_.member_epoch == kJoinEpoch; }
  const ConfiguredTopology& configured() const { return *group_.transient.topics.configured; }

  void add_status(Status::Code code, std::string_view detail) {
    reply_.response.status->push_back({static_cast<std::int8_t>(code), reply_.keep(detail)});
  }

  MaybeRefusal find_member() {
    if (auto refusal = check_membership(group_.members, request_)) return refusal;
    before_ = group_.members.find(request_.member_id);
    member_ = *before_;
    return check_epoch(member_.current, request_);
  }

  MaybeRefusal admit_member() {
    const std::string* owner = request_.instance_id ? group_.members.id_of_instance(*request_.instance_id) : nullptr;
    if (owner != nullptr) return replace_static_member(*owner);
    if (const Member* known = group_.members.find(request_.member_id)) {
      before_ = known;
      member_ = *known;
      return std::nullopt;
    }
    const std::size_t size_max = std::stoul(*context_.cluster.broker_config()->value("group.streams.max.size"));
    if (group_.members.all().size() < size_max) return std::nullopt;
    return ApiError{ErrorCode::GROUP_MAX_SIZE_REACHED,
                    fmt::format("The streams group has reached its maximum capacity of {} members.", size_max)};
  }

  // The new member takes over the tasks of the one that has left, without a rebalance (KIP-345).
  MaybeRefusal replace_static_member(const std::string& old_id) {
    before_ = group_.members.find(old_id);
    if (before_->current.epoch != kStaticLeaveEpoch) {
      return ApiError{
          ErrorCode::UNRELEASED_INSTANCE_ID,
          fmt::format("Static member {} with instance id {} cannot join the group because the instance id is "
                      "owned by {} member.",
                      request_.member_id, *request_.instance_id, old_id)};
    }
    previous_id_ = old_id;
    member_ = *before_;
    member_.current.epoch = kJoinEpoch;
    member_.current.previous_epoch = kJoinEpoch;
    records_.remove_member(old_id);
    records_.member_metadata(request_.member_id, member_.metadata);
    records_.target(request_.member_id, group_.target_of(old_id));
    records_.current(request_.member_id, member_.current);
    // If it has the id of another member, the tasks of that one need a new owner.
    needs_assignment_ = old_id != request_.member_id && group_.members.find(request_.member_id) != nullptr;
    return std::nullopt;
  }

  void update_member() {
    member_.metadata = updated(std::move(member_.metadata), command_);
    if (member_.metadata == before_->metadata) return;
    records_.member_metadata(request_.member_id, member_.metadata);
    // A static member that restarts on another host keeps its tasks.
    if (!request_.instance_id || assignment_inputs(member_.metadata) != assignment_inputs(before_->metadata)) {
      needs_assignment_ = true;
    }
  }

  MaybeRefusal match_topology() {
    std::shared_ptr<const Topology> topology = group_.topology;
    if (request_.topology && (topology == nullptr || request_.topology->epoch >= topology->epoch())) {
      auto requested = Topology::from_request(*request_.topology);
      if (requested == nullptr) return ApiError{ErrorCode::STREAMS_INVALID_TOPOLOGY, "The topology is too large."};
      if (topology == nullptr) {
        topology = std::move(requested);
        records_.topology(*topology);
      } else if (!topology->is_same_as(*requested)) {
        return ApiError{ErrorCode::INVALID_REQUEST, "Topology updates are not supported yet."};
      }
    }
    if (topology == nullptr) return ApiError{ErrorCode::FENCED_MEMBER_EPOCH, "The group has no topology. Rejoin it."};
    if (member_.metadata.topology_epoch < topology->epoch()) {
      add_status(Status::Code::STALE_TOPOLOGY,
                 fmt::format("The member's topology epoch {} is behind the group's topology epoch {}.",
                             member_.metadata.topology_epoch, topology->epoch()));
    }
    follow_topics(topology);
    return configured().refusal;
  }

  void follow_topics(const std::shared_ptr<const Topology>& topology) {
    TransientState::Topics& topics = group_.transient.topics;
    const MetadataImagePtr image = context_.cluster.image();
    const bool is_configured = topics.configured != nullptr && topics.configured->topology == topology;
    if (is_configured && topics.image_offset == image->last_offset) return;
    const std::int64_t hash = hash_of_topics(*image, topology->required_topics());
    if (!is_configured || hash != topics.hash) {
      topics.configured = std::make_shared<const ConfiguredTopology>(configure(topology, *image));
    }
    topics.hash = hash;
    topics.image_offset = image->last_offset;
  }

  MaybeRefusal note_offsets() {
    if (!request_.task_offsets && !request_.task_end_offsets) return std::nullopt;
    TransientState::Reported read;
    if (auto refusal = read_offsets(request_.task_offsets, read.offsets)) return refusal;
    if (auto refusal = read_offsets(request_.task_end_offsets, read.end_offsets)) return refusal;
    TransientState::Reported& reported = group_.transient.reported[std::string(request_.member_id)];
    const auto added = [](const TaskOffsets& next, const TaskOffsets& old) {
      return next.size() - std::min(next.size(), old.size());
    };
    const std::size_t more = added(read.offsets, reported.offsets) + added(read.end_offsets, reported.end_offsets);
    // The group also works without these offsets, so a tenant at its limit gets no error.
    const auto& has_room = context_.effects.has_room;
    if (more > 0 && has_room && !has_room(more * TransientState::Reported::kBytesPerOffset)) return std::nullopt;
    if (request_.task_offsets) reported.offsets = std::move(read.offsets);
    if (request_.task_end_offsets) reported.end_offsets = std::move(read.end_offsets);
    return std::nullopt;
  }

  void update_group_epoch() {
    metadata_.topics_hash = group_.transient.topics.hash;
    metadata_.validated_topology_epoch = configured().is_ready() ? configured().topology->epoch() : -1;
    metadata_.assignment_configs = assignment_configs(*config_);
    if (!needs_assignment_ && metadata_ == group_.metadata) return;
    ++metadata_.epoch;
    context_.effects.count(CoordinatorEvent::streams_rebalances);
    records_.group_metadata(metadata_);
  }

  bool is_in_initial_delay() {
    GroupTimers::Key timer = initial_delay_timer(context_.group_id);
    if (context_.timers.is_set(timer)) return true;
    const auto delay = config_->duration("streams.initial.rebalance.delay.ms");
    if (!group_.is_empty() || delay.count() <= 0) return false;
    context_.timers.set(std::move(timer), context_.now.instant + delay);
    return true;
  }

  void update_target() {
    if (is_in_initial_delay()) {
      return add_status(Status::Code::ASSIGNMENT_DELAYED,
                        "Assignment delayed due to the configured initial rebalance delay.");
    }
    target_ = &group_.target_of(previous_id_);
    if (group_.target_epoch >= metadata_.epoch) return;
    const std::int64_t interval_ms = config_->number("streams.assignment.interval.ms");
    const std::int64_t last_ms = group_.target_timestamp_ms;
    const bool is_in_future = last_ms > context_.now.wall_ms;  // By a clock that was wrong.
    if (last_ms != 0 && !is_in_future && context_.now.wall_ms - interval_ms < last_ms) {
      return add_status(Status::Code::ASSIGNMENT_DELAYED,
                        "Assignment delayed due to the configured assignment interval.");
    }
    std::vector<Candidate> candidates = candidates_of(group_);
    std::erase_if(candidates, [this](const Candidate& other) {
      return other.member_id == request_.member_id || other.member_id == previous_id_;
    });
    candidates.push_back(candidate_of(group_, request_.member_id, member_));
    new_target_ = std::move(write_target_assignment(group_, metadata_, candidates, context_.now, records_).back());
    // The record that replace_static_member() has written is outdated, whatever the group has for this id.
    if (previous_id_ != request_.member_id) records_.target(request_.member_id, new_target_);
    target_ = &new_target_;
    target_epoch_ = metadata_.epoch;
  }

  MaybeRefusal reconcile() {
    CurrentAssignment& current = member_.current;
    if (current.is_reconciled_to(target_epoch_)) return std::nullopt;
    if (current.state == MemberState::unknown && !owned_.are_all_in({})) {
      return ApiError{
          ErrorCode::FENCED_MEMBER_EPOCH,
          "The streams group member is in a unknown state. The member must abandon all its tasks and rejoin."};
    }
    const Reconciliation step{group_.members, member_.metadata.process_id, owned_, *target_, target_epoch_};
    CurrentAssignment next = step.next_step(current);
    if (next == current) return std::nullopt;
    current = std::move(next);
    records_.current(request_.member_id, current);
    GroupTimers::Key timer = revocation_timer(context_.group_id, request_.member_id);
    context_.timers.cancel(timer);
    if (current.state == MemberState::unrevoked_tasks) {
      context_.timers.set(std::move(timer),
                          context_.now.instant + std::chrono::milliseconds(member_.metadata.rebalance_timeout_ms));
    }
    return std::nullopt;
  }

  void respond() {
    Response& response = reply_.response;
    response.member_id = reply_.keep(request_.member_id);
    response.member_epoch = member_.current.epoch;
    response.heartbeat_interval_ms = static_cast<std::int32_t>(config_->number("streams.heartbeat.interval.ms"));
    response.task_offset_interval_ms = static_cast<std::int32_t>(config_->number("streams.task.offset.interval.ms"));
    response.acceptable_recovery_lag = config_->number("streams.acceptable.recovery.lag");
    const bool has_other_tasks = member_.current.assigned != before_->current.assigned;
    // A member with its previous epoch has missed the response that had its tasks.
    const bool is_behind = request_.member_epoch != before_->current.epoch;
    if (is_join() || is_behind || has_other_tasks) {
      set_tasks<Response::TaskIds>(response, member_.current.assigned, reply_.keep);
    }
    const auto& endpoint = member_.metadata.user_endpoint;
    std::int32_t& endpoint_epoch = group_.transient.endpoint_epoch;
    if (endpoint != before_->metadata.user_endpoint || (endpoint && has_other_tasks)) ++endpoint_epoch;
    response.endpoint_information_epoch = endpoint_epoch;
    if (endpoint_epoch != request_.endpoint_information_epoch) list_endpoints();
  }

  void list_endpoints() {
    auto& listed = reply_.response.partitions_by_user_endpoint.emplace();
    const auto add = [&](const Member& member) {
      if (member.metadata.user_endpoint) listed.push_back(describe_endpoint(member, configured(), reply_.keep));
    };
    for (const auto& [id, member] : group_.members.all()) {
      if (id != request_.member_id && id != previous_id_) add(member);
    }
    add(member_);
  }

  void add_statuses() {
    const TransientState& transient = group_.transient;
    if (const auto& problem = configured().problem) add_status(problem->code, problem->detail);
    if (!configured().missing_topics.empty()) {
      reply_.incomplete = transient.topics.configured;
      if (context_.now.instant < transient.next_creation) reply_.creation_errors = transient.creation_errors;
    }
    if (transient.shutdown_requester) {
      add_status(Status::Code::SHUTDOWN_APPLICATION,
                 fmt::format("Streams group member {:.1000} encountered a fatal error and requested a shutdown for the "
                             "entire application.",
                             *transient.shutdown_requester));
    }
    std::vector<std::string> tags = required_client_tags(metadata_.assignment_configs);
    std::erase_if(tags, [this](const std::string& tag) { return member_.metadata.client_tags.contains(tag); });
    if (tags.empty() || command_.version < kFirstWithMissingClientTags) return;
    add_status(
        Status::Code::MISSING_CLIENT_TAGS,
        fmt::format("Missing required client tags for rack-aware standby assignment: [{:.4000}]. Configure them via "
                    "'client.tag.<tagKey>' in your Streams config.",
                    join(tags, ", ")));
  }

  const GroupContext& context_;
  Group& group_;
  const HeartbeatCommand& command_;
  const Request& request_;
  const OwnedTasks owned_;
  const std::shared_ptr<const GroupConfig> config_;
  RecordWriter records_;
  HeartbeatReply& reply_;

  const Member new_member_;
  const Member* before_ = &new_member_;
  std::string_view previous_id_ = request_.member_id;  // Differs if the member replaces a static one.
  Member member_;
  bool needs_assignment_ = false;
  GroupMetadata metadata_;
  Tasks new_target_;
  const Tasks* target_ = &new_target_;
  std::int32_t target_epoch_ = group_.target_epoch;
};

}  // namespace

MaybeRefusal decide_heartbeat(const GroupContext& context, const HeartbeatCommand& command, HeartbeatReply& reply) {
  if (command.request.member_epoch < kJoinEpoch) return leave(context, command.request, reply);
  return Heartbeat(context, command, reply).decide();
}

void remove_member(const GroupContext& context, std::string_view member_id) {
  RecordWriter records(context.group_id, context.effects);
  records.remove_member(member_id);
  GroupMetadata metadata = context.group.metadata;
  ++metadata.epoch;
  records.group_metadata(metadata);
  if (context.group.members.all().size() == 1) records.target_epoch(metadata.epoch, 0);
  // Its timers stay, because the records may be refused.
}

void end_initial_delay(const GroupContext& context) {
  const Group& group = context.group;
  // Without a configured topology the next heartbeat computes the assignment.
  if (group.is_empty() || group.target_epoch >= group.metadata.epoch || group.transient.topics.configured == nullptr)
    return;
  RecordWriter records(context.group_id, context.effects);
  write_target_assignment(group, group.metadata, candidates_of(group), context.now, records);
}

}  // namespace muir::server::streams
