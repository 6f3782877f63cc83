#include "compat-tests/faults/simulation/workloads/streams_member.h"

#include <algorithm>

#include "wire/schema/streams_group_heartbeat_response.h"
#include "wire/schema/streams_group_topology_description_update_request.h"
#include "wire/schema/streams_group_topology_description_update_response.h"

namespace muir::simulation {

namespace {

class StreamsMember final : public GroupMember {
 public:
  StreamsMember(const MemberStart& start, const StreamsTopology& topology)
      : GroupMember(start),
        topology_(topology),
        process_id_(fmt::format("process-{}", start.instance % 3)),
        version_(version_between(random(), 0, 1)) {}

  void poll() override {
    commit_sometimes(9);
    release_revoked();
    Request request = epoch_ == 0 ? first_request() : next_request();
    if (random().percent(20)) report_offsets(request);
    const auto response = coordinator_.call<Response>(request, version_);
    if (!judge_heartbeat("StreamsGroupHeartbeat", response ? response->error_code : kResponseMissing)) return;
    epoch_ = response->member_epoch;
    endpoint_epoch_ = response->endpoint_information_epoch;
    if (response->active_tasks) claim(assignment_from(*response->active_tasks, &Response::TaskIds::subtopology_id));
    if (response->standby_tasks)
      standbys_ = assignment_from(*response->standby_tasks, &Response::TaskIds::subtopology_id);
    if (response->topology_description_required) send_description();
  }

  void leave(bool is_permanent) override {
    epoch_ = leave_epoch(is_permanent);
    Request request = short_request();
    request.shutdown_application = group_.context.is_stopping;
    const auto response = coordinator_.call<Response>(request, version_);
    judge_heartbeat("StreamsGroupHeartbeat", response ? response->error_code : kResponseMissing);
  }

  // The coordinator does not repeat a lost response that adds tasks without a new member epoch.
  bool agrees_with(const GroupAssignment& described) const override {
    return has_lost_heartbeat_ ? std::ranges::includes(described, owned_) : described == owned_;
  }

 private:
  using Request = wire::StreamsGroupHeartbeatRequest;
  using Response = wire::StreamsGroupHeartbeatResponse;

  Request first_request() {
    Request request = streams_join_request(group_.id, id_, topology_);
    request.instance_id = instance_id_;
    request.process_id = process_id_;
    request.rack_id = "rack";
    if (random().percent(60)) request.user_endpoint = Request::Endpoint{process_id_, 8080};
    if (random().percent(80)) request.client_tags.emplace().push_back({"zone", process_id_});
    return request;
  }

  Request short_request() const {
    return {.group_id = group_.id,
            .member_id = id_,
            .member_epoch = epoch_,
            .endpoint_information_epoch = endpoint_epoch_,
            .instance_id = instance_id_};
  }

  Request next_request() const {
    Request request = short_request();
    request.active_tasks = entries_from(owned_, &Request::TaskIds::subtopology_id);
    request.standby_tasks = entries_from(standbys_, &Request::TaskIds::subtopology_id);
    request.warmup_tasks.emplace();
    return request;
  }

  void report_offsets(Request& request) {
    const GroupPartition& task = random().pick(group_.partitions);
    request.task_offsets.emplace().push_back({task.first, task.second, random().between(0, 100)});
    request.task_end_offsets.emplace().push_back({task.first, task.second, 100});
  }

  void send_description() {
    using Update = wire::StreamsGroupTopologyDescriptionUpdateRequest;
    using Node = Update::TopologyDescriptionNode;
    const auto& first = topology_.subtopologies.front();
    const Node source{.name = "source", .node_type = 1, .source_topics = first.source_topics, .successors = {"count"}};
    const Node processor{.name = "count", .node_type = 2, .stores = {"counts"}};
    Update request{.group_id = group_.id, .member_id = id_, .topology_epoch = topology_.epoch};
    request.topology_description.subtopologies.push_back({first.subtopology_id, {source, processor}});
    request.topology_description.global_stores.push_back({source, processor});
    const auto response = coordinator_.call<wire::StreamsGroupTopologyDescriptionUpdateResponse>(request, 0);
    coordinator_.judge("StreamsGroupTopologyDescriptionUpdate", response ? response->error_code : kResponseMissing,
                       {ErrorCode::UNKNOWN_MEMBER_ID});
  }

  const StreamsTopology& topology_;
  const std::string process_id_;
  const std::int16_t version_;
  GroupAssignment standbys_;
  std::int32_t endpoint_epoch_ = 0;
};

}  // namespace

GroupMemberPtr new_streams_member(const MemberStart& start, const StreamsTopology& topology) {
  return std::make_unique<StreamsMember>(start, topology);
}

wire::StreamsGroupHeartbeatRequest streams_join_request(std::string_view group_id, std::string_view member_id,
                                                        const StreamsTopology& topology) {
  wire::StreamsGroupHeartbeatRequest request{.group_id = group_id,
                                             .member_id = member_id,
                                             .rebalance_timeout_ms = 3000,
                                             .topology = topology,
                                             .process_id = member_id};
  request.active_tasks.emplace();
  request.standby_tasks.emplace();
  request.warmup_tasks.emplace();
  return request;
}

}  // namespace muir::simulation
