#pragma once

#include "server/metadata/state/deletions.h"
#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

// A broker's part in undoing a deletion.  It runs on the shard of the ReplicaManager, unless a comment says otherwise.

// Adds the settings that follow from the notes and the origin of a topic, which may be deleted.
void add_deletion_settings(const MetadataImage& image, const Uuid& topic_id, storage::LogConfig& config);

// Raises the retention to that of the defaults that the broker had, while the controller writes the notes about them.
void add_former_defaults(const MetadataImage& image, const TopicImage& topic, NodeId self, storage::LogConfig& config);

// Removed records may begin at different offsets on each replica, so only the chosen ones use what they have kept.
bool uses_kept_log(const DeletionNote& note, PartitionId partition, NodeId self);

// Adds the removed records that are still in `log` to its kept log, and warns if that fails.  `closes` is for a log
// that leaves its directory for good.  Called on the shard of the partition.
Task<void> complete_kept_log(const TopicIdPartition& id, storage::Log& log, bool closes);

// Writes the markers that have missed the partitions that have returned and that `self` leads.
Task<void> end_interrupted_transactions(HostedReplicas& replicas, const MetadataImage& image,
                                        const MetadataChanges& changes, NodeId self);

}  // namespace muir::server
