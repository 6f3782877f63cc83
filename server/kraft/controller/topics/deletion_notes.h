#pragma once

#include "server/kraft/controller/state/decide_context.h"
#include "server/kraft/controller/state/record_batch.h"
#include "server/metadata/state/deletions.h"
#include "server/metadata/state/retention.h"

namespace muir::server {

// Writes and removes the notes about deletions.  Without muir.undelete.retention.ms, none is added.

inline constexpr std::size_t kNoteUserBytesMax = 500;

void write_note(const MetadataImage& image, const DeletionNote& note, RecordBatch& records);
void note_deleted_topic(const DecideContext& context, const TopicImage& topic, RecordBatch& records);
// Gives the topic a note that keeps what the retention `former` would keep, or raises the retention of its last one.
// A last one that is in `returning` is not used.
void note_deleted_records(const DecideContext& context, const TopicImage& topic, Retention former,
                          const std::string& user, RecordBatch& records, const std::vector<Uuid>& returning = {});
// Adds a successor for the note of records that return, if their topic still has the lower retention or lacks a
// replica.
void continue_note(const DecideContext& context, DeletionNote note, RecordBatch& records);
// Does nothing while a partition that has returned has no leader, because its replicas may still need the note.
void remove_note(const MetadataImage& image, const Uuid& id, RecordBatch& records);

// Removes some of the notes that have expired, or exceed the room of their tenant.
void remove_old_notes(const DecideContext& context, RecordBatch& records);
// Adds a note for some of the topics that have got partitions since their last one.
void renew_notes_of_grown_topics(const DecideContext& context, RecordBatch& records);

// Fails if the records do not fit into a batch of the metadata log together.
ApiError problem_with_notes(const RecordBatch& notes, const RecordBatch& others = {});

// Notes that a topic of schemas is deleted, or has returned.  Does nothing for another topic.
void note_lost_schemas(const MetadataImage& image, const std::string& topic, const Uuid& id, bool is_lost,
                       RecordBatch& records);

}  // namespace muir::server
