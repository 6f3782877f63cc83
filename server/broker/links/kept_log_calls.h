#pragma once

#include <set>
#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/metadata/links/deletion_calls.h"
#include "server/replica/repair/kept_log_survey.h"
#include "storage/log/files/append_queue.h"

namespace muir::server {

// Serves the calls with which an undelete finds this broker's kept logs, and joins removed records that are spread over
// several disks.  A join goes on in the background after its call, and logs its failures.  It works from the newest
// records to the oldest, a segment at a time, so a failure leaves a log without a gap.
// Owner: Links, on the first shard.
class KeptLogCalls {
 public:
  explicit KeptLogCalls(LinkContext& context) : context_(context) {}

  Task<LinkReply> serve(LinkCall call);
  void stop() { is_stopped_ = true; }
  Task<void> close() { return tasks_.close(); }

 private:
  Task<LinkReply> survey(KeptLogsQuery query);
  Task<LinkReply> read(KeptReadQuery query);
  // Responds with the ids of the notes whose joins are still running.
  Task<LinkReply> join(std::vector<KeptJoin> joins);
  Task<void> join_note(Uuid id, std::vector<KeptJoin> joins);
  Task<LinkResult<>> join_partition(const DeletionNote& note, const KeptJoin& join);
  Task<LinkResult<>> copy_from_any(const KeptFetch& target, const std::vector<KeptLog>& sources, KeptRange wanted);
  Task<LinkResult<>> copy_segment(const KeptFetch& target, const KeptLog& source, KeptRange wanted);
  Task<LinkResult<>> add_segment(const KeptFetch& target, KeptRange offsets);
  LinkResult<std::string> path_of(const Uuid& id, std::int32_t partition, const Uuid& directory) const;

  LinkContext& context_;
  std::set<Uuid> joining_;      // The ids of notes.
  storage::AppendQueue steps_;  // All joins take turns, so only one has batches in memory.
  TaskGroup tasks_;
  bool is_stopped_ = false;
};

}  // namespace muir::server
