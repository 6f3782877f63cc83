#pragma once

#include "server/metadata/deletions.h"
#include "server/metadata/links/deletion_calls.h"
#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

class LogManager;
class Pool;

// A broker's part in undoing a deletion.  All of it runs on the shard of the ReplicaManager.

// Adds the settings that follow from the notes and the origin of a topic, which may be deleted.
void add_deletion_settings(const MetadataImage& image, const Uuid& topic_id, storage::LogConfig& config);

// Removed records begin at different offsets on each replica, so only their leader uses what it has kept.
bool uses_kept_log(const DeletionNote& note, PartitionId partition, NodeId self);

// Returns the kept logs of one note, without the fields about the broker.  See KeptLogsQuery for `prepares`.
Task<std::vector<KeptLog>> find_kept_logs(HostedReplicas& replicas, LogManager& logs, Pool& pool,
                                          const DeletionNote& note, bool prepares);

// Writes the markers that have missed the partitions that have returned and that `self` leads.
Task<void> end_interrupted_transactions(HostedReplicas& replicas, const MetadataImage& image,
                                        const MetadataChanges& changes, NodeId self);

}  // namespace muir::server
