#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/metadata/image/metadata_image.h"
#include "server/metadata/state/retention.h"

namespace muir::server {

struct MetadataChanges;

// The metadata's note about a deletion that can be undone (docs/internals/undelete.md).  Brokers keep its logs, and
// coordinators its offsets, while it exists.
struct DeletionNote {
  struct Partition {
    Replicas replicas;
    Replicas in_sync;  // They had all committed records.
  };
  // The transactions that are open at `end` of removed records have committed, except those of `aborted`.
  struct Cut {
    std::int64_t end = 0;
    std::set<std::int64_t> aborted;
  };

  bool is_of_records() const { return !source_id.is_zero(); }
  // Removed records are kept if this retention would have kept them.
  Retention former_retention() const;
  void set_former_retention(const Retention& retention);

  Uuid id;  // The topic returns with it.
  std::string topic;
  Uuid source_id;  // Set if this topic has lost only records.
  std::string user;
  std::int64_t time_ms = 0;
  std::int64_t until_ms = 0;
  std::int64_t leader_epoch = 0;  // These two are above those of all partitions before their return.
  std::int64_t partition_epoch = 0;
  std::int64_t source_epochs = 0;  // The result of leader_epochs_of_source() when the note began.
  bool has_returned = false;
  // TopicReaders::to_text() of the cluster's ACLs at the deletion, and of the tenant's before their first later change.
  // Empty if they are unknown.
  std::string readers;
  std::string tenant_readers;
  DynamicConfigs settings;
  std::vector<Partition> partitions;
  std::map<std::int64_t, bool> commits;  // By producer id: the outcome of its first transaction that ended afterwards.
  std::map<std::int64_t, Cut> cuts;      // By partition.
};

// The size and the times of a note, read without parsing it.  It views the image.
struct DeletionEntry {
  Uuid id;
  std::string_view topic;
  std::int64_t time_ms = 0;
  std::int64_t until_ms = 0;
  std::size_t bytes = 0;
  bool is_of_records = false;
  bool has_tenant_readers = false;
};

ConfigResource deletion_resource(const DeletionNote& note);
ConfigResource deletion_index_resource(const Uuid& id);  // It has the key `topic`.
DynamicConfigs to_configs(const DeletionNote& note);

bool has_deletions(const MetadataImage& image);
bool has_deletion(const MetadataImage& image, const Uuid& id);
std::optional<DeletionNote> find_deletion(const MetadataImage& image, const Uuid& id);
// These return the oldest first.
std::vector<DeletionEntry> deletions_with_prefix(const MetadataImage& image, std::string_view prefix);
std::vector<DeletionEntry> deletions_of(const MetadataImage& image, std::string_view topic);
std::vector<DeletionNote> notes_of_records(const MetadataImage& image, const TopicImage& topic);
// Returns the note under which the topic now keeps the records that it removes.
std::optional<DeletionNote> note_for_records(const MetadataImage& image, const TopicImage& topic);
// Returns whether the note has all partitions of the topic.  Only those can return.
bool fits_partitions(const DeletionNote& note, const TopicImage& topic);
// Returns whether a removal of records needs a new note.  One note serves for a quarter of its period.
bool needs_note_for_records(const MetadataImage& image, const TopicImage& topic, std::int64_t now_ms);
// Returns the sum of the leader epochs of the topic that has lost the note's records, or 0 without such a topic.
std::int64_t leader_epochs_of_source(const MetadataImage& image, const DeletionNote& note);
// Returns the topics of the notes that were added, changed or removed, by the ids of the notes.
std::map<Uuid, std::string> changed_deletions(const MetadataChanges& changes);
// Returns the ids that have neither a topic nor a note any more.
std::set<Uuid> topics_gone_for_good(const MetadataImage& image, const MetadataChanges& changes);

// The first name and id of a topic that has returned with others.  Empty fields have not changed.
struct TopicOrigin {
  std::string name;  // In the names of tiered objects.
  Uuid id;           // Authenticated in encrypted batches.
};
ConfigResource origin_resource(const Uuid& topic_id);
TopicOrigin origin_of(const MetadataImage& image, const Uuid& topic_id);

}  // namespace muir::server
