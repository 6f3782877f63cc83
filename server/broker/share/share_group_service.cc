#include "server/broker/share/share_group_service.h"

#include <algorithm>
#include <utility>

#include "server/coordinator/host/broker_calls.h"
#include "server/coordinator/host/concurrently.h"
#include "server/coordinator/host/coordinator_error.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/coordinator/host/share_calls.h"
#include "server/coordinator/host/share_state_client.h"
#include "server/coordinator/share_group/share_groups.h"
#include "server/errors/to_wire.h"
#include "server/metadata/image/listener_view.h"
#include "server/metadata/image/metadata_version.h"
#include "server/metadata/state/deletions.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// A group whose initialization exceeds this limit repeats it after group.share.initialize.retry.interval.ms.
constexpr std::size_t kBackgroundTasksMax = 10'000;

// Returns the result of a command, which has an `error`, or else the error of the coordinator.
template <class Value>
Value value_or_error(CoordinatorOutcome<Value> outcome) {
  if (outcome.error == ErrorCode::NONE) return std::move(outcome.value);
  Value failed;
  failed.error = explain_coordinator_error(outcome.error);
  return failed;
}

ErrorCode first_error(const std::vector<ShareStateCommand>& commands) {
  const auto failed = std::ranges::find_if(
      commands, [](const ShareStateCommand& command) { return command.result.error != ErrorCode::NONE; });
  return failed != commands.end() ? failed->result.error : ErrorCode::NONE;
}

Task<Result<std::optional<storage::TimestampedOffset>>> high_watermark_of(Partition& partition) {
  return partition.reader().offset_for(kLatestTimestamp, FetchIsolation::high_watermark, std::nullopt, true);
}

}  // namespace

bool has_share_groups(const MetadataImage& image) { return image.features.level_of(kShareVersionFeature) >= 1; }

ShareGroupService::ShareGroupService(const BrokerConfig& config, HostedReplicas& replicas, GroupCoordinator& groups,
                                     ShareStateClient& state, NodeDialer dialer)
    : self_(config.node_id),
      listener_(config.inter_broker_listener_name),
      replicas_(replicas),
      groups_(groups),
      state_(state),
      leaders_(std::make_unique<BrokerCalls<EndOffsetCall>>(std::move(dialer), config.request_timeout_ms)) {
  const std::string assignor = config.value("group.share.assignors").value_or("");
  if (assignor != "simple" && assignor != "org.apache.kafka.coordinator.group.assignor.SimpleAssignor")
    log_warn("Share groups use the simple assignor instead of a Java class", field("group.share.assignors", assignor));
}

ShareGroupService::~ShareGroupService() = default;

// Calls `decide(ShareGroups&, Moment, Effects&)` at the group's coordinator.
template <class F>
auto ShareGroupService::execute(std::string_view group_id, F decide) {
  return groups_.execute(groups_.cluster().image(), group_id,
                         [decide](GroupMachine& machine, Moment now, Effects& effects) {
                           return decide(machine.kind<ShareGroups>(), now, effects);
                         });
}

Task<ShareHeartbeatResult> ShareGroupService::heartbeat(const ShareHeartbeatCommand& command) {
  const auto decide = [&command](ShareGroups& groups, Moment now, Effects& effects) {
    return groups.heartbeat(command, now, effects);
  };
  auto outcome = co_await execute(command.group_id, decide);
  ShareHeartbeatResult result = value_or_error(std::move(outcome));
  if (!result.initializations.empty()) {
    const auto there = [this, &result] { return start_initializing(std::move(result.initializations)); };
    co_await call(*replicas_.shards().front(), there);
  }
  co_return result;
}

Task<void> ShareGroupService::start_initializing(std::vector<ShareStateCommand> commands) {
  if (!is_stopped_ && background_.size() < kBackgroundTasksMax)
    background_.spawn("initialize share partitions", initialize(std::move(commands)));
  co_return;
}

Task<void> ShareGroupService::initialize(std::vector<ShareStateCommand> commands) {
  ErrorCode error = co_await complete(commands);
  if (error == ErrorCode::NONE) error = first_error(commands);
  thread_local LogRateLimiter limiter;
  if (error != ErrorCode::NONE && !is_stopped_ && limiter.admits(Shard::current()->clock().now())) {
    log_warn("Failed to initialize share partitions", field("group", commands.front().key.group_id),
             field("error", name(error)), field("not_logged_before", limiter.left_out()));
  }
}

// Runs the commands of one group, and tells the group their results.  Returns the error of the group coordinator.
Task<ErrorCode> ShareGroupService::complete(std::vector<ShareStateCommand>& commands) {
  if (commands.empty()) co_return ErrorCode::NONE;
  co_await state_.run_all(commands);
  const std::string_view group_id = commands.front().key.group_id;
  const auto decide = [&](ShareGroups& groups, Moment, Effects& effects) {
    groups.end_change(group_id, commands, effects);
    return true;
  };
  const auto ended = co_await execute(group_id, decide);
  co_return ended.error;
}

Task<ShareGroupDescription> ShareGroupService::describe(std::string_view group_id) {
  const auto query = [group_id](const GroupMachine& machine) { return machine.kind<ShareGroups>().describe(group_id); };
  auto outcome = co_await groups_.read(groups_.cluster().image(), group_id, query);
  co_return value_or_error(std::move(outcome));
}

Task<ShareStateChange> ShareGroupService::alter_offsets(std::string_view group_id, const ShareStartOffsets& offsets) {
  const auto decide = [&](ShareGroups& groups, Moment now, Effects& effects) {
    return groups.alter_offsets(group_id, offsets, now, effects);
  };
  auto outcome = co_await execute(group_id, decide);
  ShareStateChange change = value_or_error(std::move(outcome));
  if (!change.error.failed()) change.error.code = co_await complete(change.commands);
  co_return change;
}

Task<ShareStateChange> ShareGroupService::delete_offsets(std::string_view group_id, const std::set<Uuid>& topics) {
  const auto decide = [&](ShareGroups& groups, Moment now, Effects& effects) {
    return groups.delete_offsets(group_id, &topics, now, effects);
  };
  auto outcome = co_await execute(group_id, decide);
  ShareStateChange change = value_or_error(std::move(outcome));
  if (!change.error.failed()) change.error.code = co_await complete(change.commands);
  co_return change;
}

Task<ErrorCode> ShareGroupService::delete_group(std::string_view group_id) {
  // A group with state needs two rounds.  More are needed only if it is used again meanwhile.
  constexpr int kRoundsMax = 3;
  const auto decide = [group_id](GroupMachine& machine, Moment now, Effects& effects) {
    ShareStateChange change;
    if (machine.type_of(group_id) == GroupType::share)
      change = machine.kind<ShareGroups>().delete_offsets(group_id, nullptr, now, effects);
    if (change.commands.empty()) change.error.code = machine.delete_group(group_id, effects);
    return change;
  };
  for (int round = 0; round < kRoundsMax; ++round) {
    auto outcome = co_await groups_.execute(groups_.cluster().image(), group_id, decide);
    ShareStateChange change = value_or_error(std::move(outcome));
    if (change.commands.empty()) co_return change.error.code;
    ErrorCode error = co_await complete(change.commands);
    if (error == ErrorCode::NONE) error = first_error(change.commands);
    // The state of a topic that was deleted meanwhile is deleted with it.
    if (error != ErrorCode::NONE && error != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) co_return error;
  }
  co_return ErrorCode::NON_EMPTY_GROUP;
}

Task<ErrorCode> ShareGroupService::list_partitions(std::string_view group_id,
                                                   std::vector<SharePartitionOffset>& partitions) {
  const auto query = [group_id](const GroupMachine& machine) {
    const ShareGroup* const group = machine.kind<ShareGroups>().find(group_id);
    return group != nullptr ? group->state_topics : StateTopics();
  };
  const auto listed = co_await groups_.read(groups_.cluster().image(), group_id, query);
  for (const auto& [id, topic] : listed.value) {
    for (const std::int32_t partition : topic.initialized) partitions.push_back({id, partition});
  }
  co_return listed.error;
}

Task<void> ShareGroupService::read_offsets(std::string_view group_id, std::vector<SharePartitionOffset>& partitions) {
  std::vector<ShareStateCommand> reads;
  reads.reserve(partitions.size());
  TurnBudget budget;
  for (const SharePartitionOffset& partition : partitions) {
    if (budget.is_spent(1)) co_await budget.next();
    reads.push_back(
        {ShareStateOperation::read_summary, {std::string(group_id), partition.topic_id, partition.partition}, {}, {}});
  }
  co_await state_.run_all(reads);
  for (std::size_t i = 0; i < reads.size(); ++i) {
    const ShareStateResult& read = reads[i].result;
    if (read.error != ErrorCode::NONE) continue;  // As in Kafka, the partition then has no offset and no error.
    partitions[i].start_offset = read.state.start_offset;
    partitions[i].leader_epoch = read.state.leader_epoch;
  }
  const auto visit = [&](SharePartitionOffset& partition) {
    return read_lag(partition, reads[static_cast<std::size_t>(&partition - partitions.data())].result.state);
  };
  co_await visit_concurrently(partitions, visit);
}

Task<void> ShareGroupService::read_lag(SharePartitionOffset& partition, const ShareState& state) {
  const MetadataImagePtr image = groups_.cluster().image();
  const TopicImage* const topic = image->topics.find(partition.topic_id);
  if (topic == nullptr || partition.start_offset < 0 || state.delivery_complete_count < 0) co_return;
  EndOffsetCall end{topic->name.name, partition.partition};
  co_await read_end_offset(*image, partition.topic_id, end);
  if (end.error != ErrorCode::NONE) {
    partition = {partition.topic_id, partition.partition, end.error, 0};
  } else if (end.offset >= 0) {
    // The start offset is any number that a client has set, so the difference wraps around as in Java.
    partition.lag = static_cast<std::int64_t>(static_cast<std::uint64_t>(end.offset - partition.start_offset) -
                                              static_cast<std::uint64_t>(state.delivery_complete_count));
  }
}

Task<void> ShareGroupService::read_end_offset(const MetadataImage& image, Uuid topic_id, EndOffsetCall& end) {
  const PartitionKey key{topic_id, PartitionId{end.partition}};
  const PartitionRegistration* const registration = image.topics.find(topic_id, key.partition);
  const NodeId leader = registration != nullptr ? registration->leader : kNoNode;
  if (leader == self_) {
    const auto found = co_await replicas_.on_partition(key, high_watermark_of);
    if (!found) end.error = to_wire(found.error());
    if (found && *found) end.offset = (*found)->offset.value;
  } else if (const NodeEndpoint* const endpoint = ListenerView(image, listener_).alive_endpoint(leader)) {
    const auto there = [&] { return leaders_->send({endpoint->host, endpoint->port}, end); };
    co_await call(*replicas_.shards().front(), there);
  } else {
    end.error = ErrorCode::LEADER_NOT_AVAILABLE;
  }
}

Task<void> ShareGroupService::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  if (is_stopped_ || !has_share_groups(*image)) co_return;
  deleted_topics_.merge(topics_gone_for_good(*image, changes));
  if (!is_forgetting_ && !deleted_topics_.empty())
    background_.spawn("remove deleted topics from share groups", forget_deleted_topics());
}

// If this fails, the group removes the topics when it next changes its record.
Task<void> ShareGroupService::forget_deleted_topics() {
  is_forgetting_ = true;
  while (!deleted_topics_.empty()) {
    const std::set<Uuid> topics = std::exchange(deleted_topics_, {});
    std::vector<std::string> ids;
    const auto collect = [&](const GroupMachine& machine) {
      for (std::string& id : machine.kind<ShareGroups>().groups_with_state_of(topics)) ids.push_back(std::move(id));
    };
    co_await groups_.for_each(collect);
    for (const std::string& id : ids) {
      const auto decide = [&](ShareGroups& groups, Moment, Effects& effects) {
        groups.forget_topics(id, topics, effects);
        return true;
      };
      co_await execute(id, decide);
    }
  }
  is_forgetting_ = false;
}

void ShareGroupService::stop() {
  is_stopped_ = true;
  leaders_->stop();
}

Task<void> ShareGroupService::close() {
  co_await background_.close();
  co_await leaders_->close();
}

}  // namespace muir::server
