#include "server/replica/directories/clean_stop.h"

#include <set>

#include "storage/log/files/file_names.h"
#include "storage/log/files/partition_metadata.h"

namespace muir::server {
namespace {

// Returns the logs whose ends the LogManager has compared with a checkpoint, by the topic ids in their directories.
std::set<PartitionKey> checked_logs(LogManager& logs) {
  storage::OffsetCheckpoint ends;
  std::vector<storage::FoundPartition> all;
  for (const LogManager::DirStatus& dir : logs.dirs()) {
    if (auto some =
            storage::read_offset_checkpoint(logs.disk(), dir.path, storage::kRecoveryPointCheckpoint).run_inline())
      ends.merge(*some);
    if (const auto some = storage::list_partitions(logs.disk(), dir.path).run_inline())
      all.insert(all.end(), some->begin(), some->end());
  }
  std::set<PartitionKey> keys;
  for (const auto& [path, name] : all) {
    if (name.state != storage::PartitionDirectory::State::live || !ends.contains({name.topic, name.partition}))
      continue;
    const auto topic_id = storage::read_partition_metadata(logs.disk(), path).run_inline();
    if (topic_id && *topic_id) keys.insert({**topic_id, name.partition});
  }
  return keys;
}

}  // namespace

std::optional<std::int64_t> confirmed_clean_stop(LogManager& logs, const MetadataImage& stored, NodeId self) {
  const auto epoch = logs.broker_epoch_of_clean_stop();
  const BrokerRegistration* const registration = stored.cluster.broker(self);
  if (!epoch || registration == nullptr || registration->epoch != epoch) return std::nullopt;
  if (stored.cluster.brokers().size() == 1) return epoch;
  const std::set<PartitionKey> checked = checked_logs(logs);
  for (const auto& [id, topic] : stored.topics.by_id())
    for (const auto& [index, partition] : topic->partitions)
      if (contains(partition->replicas, self) && !checked.contains({id, index})) return std::nullopt;
  return epoch;
}

}  // namespace muir::server
