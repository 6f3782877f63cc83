// The APIs about replicas for tenants.  Each broker has one log directory for them, and only the operator moves data.
#include <algorithm>
#include <map>

#include "server/handlers/tenant/ordinary_handler.h"
#include "server/handlers/tenant/tenant_apis.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/serve.h"
#include "server/tenancy/tenant/owned_topics.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/alter_partition_reassignments_request.h"
#include "wire/schema/alter_partition_reassignments_response.h"
#include "wire/schema/alter_replica_log_dirs_request.h"
#include "wire/schema/alter_replica_log_dirs_response.h"
#include "wire/schema/describe_log_dirs_request.h"
#include "wire/schema/describe_log_dirs_response.h"
#include "wire/schema/elect_leaders_request.h"
#include "wire/schema/elect_leaders_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::string_view kLogDir = "/data";

const PartitionRegistration* find_registration(RequestContext& ctx, std::string_view topic, std::int32_t index) {
  const TopicImage* const found = ctx.image().topics.find(StoredTopicView(topic));
  return found == nullptr || !ctx.owns(found->name) ? nullptr : found->partition(PartitionId{index});
}

// The free space of the disks would show what the other tenants store.  So it is what the tenant's limit leaves on all
// brokers together, or else the size of the disks less its own logs.
Task<wire::DescribeLogDirsResponse> describe_log_dirs(RequestContext& ctx,
                                                      const wire::DescribeLogDirsRequest& request) {
  wire::DescribeLogDirsResponse response = co_await handle(ctx, request);
  if (response.error_code != ErrorCode::NONE) co_return response;
  std::map<std::string_view, std::vector<wire::DescribeLogDirsResponse::DescribeLogDirsPartition>> logs;
  std::int64_t disk_bytes = 0, own_bytes = 0;
  for (const auto& dir : response.results) {
    disk_bytes += std::max<std::int64_t>(dir.total_bytes, 0);
    for (const auto& topic : dir.topics) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      for (const auto& partition : topic.partitions) {
        if (partition.is_future_key) continue;
        logs[topic.name].push_back(partition);
        own_bytes += partition.partition_size;
      }
    }
  }
  response.results.clear();
  auto& dir = response.results.emplace_back();
  dir.log_dir = kLogDir;
  const Tenant& tenant = *ctx.session().tenant;
  const std::optional<std::int64_t>& limit = tenant.settings().limits.stored_bytes;
  if (limit) own_bytes = std::max(own_bytes, tenant.usage()->stored_bytes());
  dir.total_bytes = limit.value_or(disk_bytes);
  dir.usable_bytes = tenant.refusal_of_records().empty() ? std::max<std::int64_t>(dir.total_bytes - own_bytes, 0) : 0;
  for (auto& [name, partitions] : logs) dir.topics.push_back({.name = name, .partitions = std::move(partitions)});
  co_return response;
}

ErrorCode move_to(RequestContext& ctx, std::string_view path, std::string_view topic, std::int32_t index) {
  if (path != kLogDir) return ErrorCode::LOG_DIR_NOT_FOUND;
  const PartitionRegistration* const partition = find_registration(ctx, topic, index);
  if (partition == nullptr) return ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
  const bool is_here = std::ranges::count(partition->replicas, ctx.services().config.node_id) > 0;
  return is_here ? ErrorCode::NONE : ErrorCode::REPLICA_NOT_AVAILABLE;
}

Task<wire::AlterReplicaLogDirsResponse> alter_replica_log_dirs(RequestContext& ctx,
                                                               const wire::AlterReplicaLogDirsRequest& request) {
  const bool is_allowed = ctx.may_access_cluster();
  wire::AlterReplicaLogDirsResponse response;
  for (const auto& dir : request.dirs) {
    for (const auto& topic : dir.topics) {
      auto& result = response.results.emplace_back();
      result.topic_name = topic.name;
      for (const std::int32_t index : topic.partitions) {
        if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
        const ErrorCode error =
            is_allowed ? move_to(ctx, dir.path, topic.name, index) : ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
        result.partitions.push_back({.partition_index = index, .error_code = error});
      }
    }
  }
  co_return response;
}

ApiErrorView reassign(RequestContext& ctx, std::string_view topic,
                      const wire::AlterPartitionReassignmentsRequest::ReassignablePartition& wanted) {
  const PartitionRegistration* const partition = find_registration(ctx, topic, wanted.partition_index);
  if (partition == nullptr) return {ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "Unable to find the partition."};
  const bool is_moving = !partition->adding_replicas.empty() || !partition->removing_replicas.empty();
  if (!wanted.replicas && !is_moving)
    return {ErrorCode::NO_REASSIGNMENT_IN_PROGRESS, "No partition reassignment is in progress."};
  const auto is_unknown = [&ctx](std::int32_t id) { return ctx.image().cluster.broker(NodeId{id}) == nullptr; };
  if (wanted.replicas && std::ranges::any_of(*wanted.replicas, is_unknown))
    return {ErrorCode::INVALID_REPLICA_ASSIGNMENT, "The assignment includes a broker that is not registered."};
  if (wanted.replicas == ids_of(partition->replicas)) return {ErrorCode::NONE, std::nullopt};
  return {ErrorCode::POLICY_VIOLATION, "Only the operator of this cluster can move replicas."};
}

Task<wire::AlterPartitionReassignmentsResponse> alter_partition_reassignments(
    RequestContext& ctx, const wire::AlterPartitionReassignmentsRequest& request) {
  wire::AlterPartitionReassignmentsResponse response;
  response.allow_replication_factor_change = request.allow_replication_factor_change;
  response.error_message.reset();
  if (!ctx.may_access_cluster()) {
    not_authorized(ctx, ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Request needs ALTER permission.").set_in(response);
    co_return response;
  }
  for (const auto& topic : request.topics) {
    auto& result = response.responses.emplace_back();
    result.name = topic.name;
    for (const auto& partition : topic.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      result.partitions.emplace_back().partition_index = partition.partition_index;
      reassign(ctx, topic.name, partition).set_in(result.partitions.back());
    }
  }
  co_return response;
}

// A request for all partitions is one for those of the tenant.  Its response omits those that need no election.
Task<wire::ElectLeadersResponse> elect_leaders(RequestContext& ctx, const wire::ElectLeadersRequest& request) {
  if (request.topic_partitions) co_return co_await handle(ctx, request);
  wire::ElectLeadersRequest own = request;
  own.topic_partitions.emplace();
  for (const TopicImage* const topic : topics_with_prefix(ctx.image(), ctx.session().tenant->prefix())) {
    auto& listed = own.topic_partitions->emplace_back();
    listed.topic = topic->name.name;
    for (const auto& [index, partition] : topic->partitions) listed.partitions.push_back(index.value);
  }
  wire::ElectLeadersResponse response = co_await handle(ctx, own);
  for (auto& topic : response.replica_election_results) {
    std::erase_if(topic.partition_result,
                  [](const auto& result) { return result.error_code == ErrorCode::ELECTION_NOT_NEEDED; });
  }
  co_return response;
}

}  // namespace

std::vector<Api> tenant_replica_apis() {
  return {make_api<describe_log_dirs>(Listeners::broker), make_api<alter_replica_log_dirs>(Listeners::broker),
          make_api<alter_partition_reassignments>(Listeners::broker), make_api<elect_leaders>(Listeners::broker)};
}

}  // namespace muir::server
