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
  std::int32_t partition = 0;
  std::int64_t size_bytes = 0;
  std::int64_t offset_lag = 0;
  bool is_future = false;
};

// By directory, then by topic.
using LogsByDir = std::map<std::string, std::map<std::string, std::vector<HostedLog>>>;

struct DirSpace {
  std::string path;
  Result<storage::FileSystemSpace> space;
};

Task<LogDirs> dirs_at_home(const LogManager& logs) { co_return logs.dirs(); }

HostedLog described(const Partition& partition, const storage::Log& log, std::int64_t offset_lag, bool is_future) {
  return {LogManager::dir_of(log.directory()),
          partition.id().topic.name,
          partition.id().key.partition.value,
          static_cast<std::int64_t>(log.size_bytes()),
          offset_lag,
          is_future};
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

// The partitions that the request selects; null selects all of them.
class Wanted {
 public:
  explicit Wanted(const Request& request) : is_all_(!request.topics) {
    if (is_all_) return;
    for (const auto& topic : *request.topics)
      for (const std::int32_t index : topic.partitions) partitions_.emplace(topic.topic, index);
  }
  bool contains(const HostedLog& log) const { return is_all_ || partitions_.contains({log.topic, log.partition}); }

 private:
  bool is_all_;
  std::set<std::pair<std::string, std::int32_t>> partitions_;
};

Task<LogsByDir> wanted_logs(RequestContext& ctx, const Request& request) {
  if (request.topics && request.topics->empty()) co_return LogsByDir();
  HostedReplicas& replicas = ctx.services().get<BrokerServices>().replicas;
  const Wanted wanted(request);
  const auto own = partitions_of_tenant(ctx, replicas);
  LogsByDir by_dir;
  for (std::size_t shard = 0; shard < replicas.shards().size(); ++shard) {
    const auto* const keys = own.empty() ? nullptr : &own[shard];
    const auto gather = [&replicas, shard, keys] { return logs_at_home(replicas.on(shard), keys); };
    std::vector<HostedLog> logs = co_await call(*replicas.shards()[shard], gather);
    for (HostedLog& log : logs) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      if (wanted.contains(log)) by_dir[log.dir][log.topic].push_back(std::move(log));
    }
  }
  co_return by_dir;
}

std::vector<DirSpace> measure(const LogDirs& dirs) {
  std::vector<DirSpace> spaces;
  for (const auto& dir : dirs) spaces.push_back({dir.path, storage::file_system_space(dir.path)});
  return spaces;
}

Task<void> write_logs(RequestContext& ctx, const std::map<std::string, std::vector<HostedLog>>& logs,
                      Response::DescribeLogDirsResult& result) {
  for (const auto& [name, partitions] : logs) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    auto& topic = result.topics.emplace_back();
    topic.name = ctx.keep(name);
    for (const HostedLog& log : partitions) {
      topic.partitions.push_back({.partition_index = log.partition,
                                  .partition_size = log.size_bytes,
                                  .offset_lag = log.offset_lag,
                                  .is_future_key = log.is_future});
    }
  }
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
  const LogsByDir logs = co_await wanted_logs(ctx, request);
  const auto measure_all = [&dirs] { return measure(dirs); };
  const auto spaces = co_await ctx.services().pool.run(measure_all);

  const bool knows_cordons = ctx.image().features.record_options().metadata_version >= kCordonedLogDirsLevel;
  for (std::size_t i = 0; i < dirs.size(); ++i) {
    auto& result = response.results.emplace_back();
    result.log_dir = ctx.keep(std::filesystem::absolute(dirs[i].path).string());
    if (!dirs[i].is_online || !spaces[i].space) {
      result.error_code = ErrorCode::KAFKA_STORAGE_ERROR;
      continue;
    }
    result.is_cordoned = knows_cordons && dirs[i].is_cordoned;
    result.total_bytes = spaces[i].space->total_bytes;
    result.usable_bytes = spaces[i].space->usable_bytes;
    if (const auto at = logs.find(dirs[i].path); at != logs.end()) co_await write_logs(ctx, at->second, result);
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::describe_log_dirs_handler
