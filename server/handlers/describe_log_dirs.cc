#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "server/broker/services/broker_services.h"
#include "server/handlers/steps/visible_topics.h"
#include "server/replica/directories/log_manager.h"
#include "server/replica/partitions/future_replica.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/runtime/pool.h"
#include "server/runtime/yield_to_loop.h"
#include "storage/disk/file_system_space.h"
#include "wire/schema/describe_log_dirs_request.h"
#include "wire/schema/describe_log_dirs_response.h"

namespace muir::server::describe_log_dirs_handler {
namespace {

using wire::ErrorCode;
using Request = wire::DescribeLogDirsRequest;
using Response = wire::DescribeLogDirsResponse;
using LogDirs = std::vector<LogManager::DirStatus>;

// One open log, as DescribeLogDirs describes it.
struct HostedLog {
  std::string dir;
  std::string topic;
  Response::DescribeLogDirsPartition description;
};

// By directory, then by topic.
using LogsByDir = std::map<std::string, std::map<std::string, std::vector<Response::DescribeLogDirsPartition>>>;

Task<LogDirs> dirs_at_home(const LogManager& logs) { co_return logs.dirs(); }

HostedLog described(const Partition& partition, const storage::Log& log, std::int64_t offset_lag, bool is_future) {
  return {LogManager::dir_of(log.directory()),
          partition.id().topic.name,
          {.partition_index = partition.id().key.partition.value,
           .partition_size = static_cast<std::int64_t>(log.size_bytes()),
           .offset_lag = offset_lag,
           .is_future_key = is_future}};
}

// Returns the partitions of the client's tenant by their shard, or no lists for the operator.
std::vector<std::vector<PartitionKey>> partitions_of_tenant(RequestContext& ctx, const HostedReplicas& replicas) {
  if (ctx.session().tenant == nullptr) return {};
  std::vector<std::vector<PartitionKey>> by_shard(replicas.shards().size());
  for (const TopicImage* const topic : visible_topics(ctx)) {
    for (const auto& [index, partition] : topic->partitions) {
      const PartitionKey key{topic->id, index};
      by_shard[replicas.shard_index(key)].push_back(key);
    }
  }
  return by_shard;
}

// Null selects all partitions.
std::vector<std::shared_ptr<Partition>> hosted(const ShardReplicas& replicas, const std::vector<PartitionKey>* keys) {
  if (keys == nullptr) return replicas.all();
  std::vector<std::shared_ptr<Partition>> partitions;
  for (const PartitionKey& key : *keys)
    if (auto partition = replicas.get(key)) partitions.push_back(std::move(*partition));
  return partitions;
}

Task<std::vector<HostedLog>> logs_at_home(const ShardReplicas& replicas, const std::vector<PartitionKey>* keys) {
  std::vector<HostedLog> logs;
  TurnBudget budget;
  const auto partitions = hosted(replicas, keys);
  for (const auto& partition : partitions) {
    if (budget.is_spent(1)) co_await budget.next();
    const storage::Log& log = partition->log();
    const std::int64_t lag = log.high_watermark().value - log.log_end_offset().value;
    logs.push_back(described(*partition, log, std::max<std::int64_t>(lag, 0), false));
    if (partition->mover().future() == nullptr) continue;
    // The lag of the copy behind the log that it is made from.
    const storage::Log& future = partition->mover().future()->log();
    logs.push_back(described(*partition, future, log.log_end_offset() - future.log_end_offset(), true));
  }
  co_return logs;
}

// Returns the partitions that the request selects.  Without a list it selects all of them, and the result is empty.
std::set<std::pair<std::string_view, std::int32_t>> named_partitions(const Request& request) {
  std::set<std::pair<std::string_view, std::int32_t>> named;
  if (!request.topics) return named;
  for (const auto& topic : *request.topics)
    for (const std::int32_t index : topic.partitions) named.emplace(topic.topic, index);
  return named;
}

Task<LogsByDir> wanted_logs(RequestContext& ctx, const Request& request) {
  if (request.topics && request.topics->empty()) co_return LogsByDir();
  HostedReplicas& replicas = ctx.services().get<BrokerServices>().replicas;
  const auto named = named_partitions(request);
  const auto own = partitions_of_tenant(ctx, replicas);
  LogsByDir by_dir;
  for (std::size_t shard = 0; shard < replicas.shards().size(); ++shard) {
    const auto* const keys = own.empty() ? nullptr : &own[shard];
    const auto gather = [&replicas, shard, keys] { return logs_at_home(replicas.on(shard), keys); };
    std::vector<HostedLog> logs = co_await call(*replicas.shards()[shard], gather);
    for (const HostedLog& log : logs) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      if (!request.topics || named.contains({log.topic, log.description.partition_index}))
        by_dir[log.dir][log.topic].push_back(log.description);
    }
  }
  co_return by_dir;
}

std::vector<Result<storage::FileSystemSpace>> measure(const LogDirs& dirs) {
  std::vector<Result<storage::FileSystemSpace>> spaces;
  for (const auto& dir : dirs) spaces.push_back(storage::file_system_space(dir.path));
  return spaces;
}

}  // namespace

// DescribeLogDirs (API key 35): returns the logs in this broker's log directories, and the free space (KIP-113,
// KIP-827).  Versions 1-5; cordoned directories since 5 (KIP-1066).
Task<Response> handle(RequestContext& ctx, const Request& request) {
  Response response;
  if (!ctx.may_access_cluster()) {
    response.error_code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    co_return response;
  }
  const LogManager& manager = ctx.services().get<BrokerServices>().logs;
  const auto ask_dirs = [&manager] { return dirs_at_home(manager); };
  const LogDirs dirs = co_await call(*ctx.services().shards.front(), ask_dirs);
  LogsByDir logs = co_await wanted_logs(ctx, request);
  const auto measure_all = [&dirs] { return measure(dirs); };
  const auto spaces = co_await ctx.services().pool.run(measure_all);

  const bool knows_cordons = ctx.image().features.record_options().metadata_version >= kCordonedLogDirsLevel;
  for (std::size_t i = 0; i < dirs.size(); ++i) {
    auto& result = response.results.emplace_back();
    result.log_dir = ctx.keep(std::filesystem::absolute(dirs[i].path).string());
    if (!dirs[i].is_online || !spaces[i]) {
      result.error_code = ErrorCode::KAFKA_STORAGE_ERROR;
      continue;
    }
    result.is_cordoned = knows_cordons && dirs[i].is_cordoned;
    result.total_bytes = spaces[i]->total_bytes;
    result.usable_bytes = spaces[i]->usable_bytes;
    for (const auto& [name, partitions] : logs[dirs[i].path]) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      result.topics.push_back({.name = ctx.keep(name), .partitions = partitions});
    }
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::describe_log_dirs_handler
