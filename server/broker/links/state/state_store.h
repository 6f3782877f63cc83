#pragma once

#include <deque>
#include <string>
#include <vector>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/state/link_documents.h"
#include "server/broker/links/state/state_table.h"
#include "server/metadata/image/partition_key.h"

namespace muir::server {

// The table and the documents of a link, and their persistence in its topic.  It works only in the leader epoch in
// which it was created.  One task runs at a time, and each can be repeated.  Owner: the StateFollower.
class StateStore {
 public:
  StateStore(LinkContext& context, const std::string& link);

  // Reads the whole log, after its end is committed.
  Task<LinkResult<>> load();

  // These return when all changes are committed.  After a failure the next call writes them.
  Task<LinkResult<>> flush();
  Task<LinkResult<>> save(const std::string& name, const std::string& text);

  // Makes the tasks fail after their current read or append.
  void stop() { is_stopped_ = true; }

  StateTable& table() { return table_; }
  const LinkDocuments& documents() const { return documents_; }

 private:
  Task<LinkResult<>> replay(ByteView batches);
  LinkError failure(std::string_view reason) const;

  LinkContext& context_;
  const std::string topic_;
  PartitionKey key_;
  Epoch epoch_ = kNoEpoch;
  StateTable table_;
  LinkDocuments documents_;
  Offset loaded_end_{0};
  std::deque<std::vector<CoordinatorRecord>> uncommitted_;  // Batches.
  bool is_stopped_ = false;
};

}  // namespace muir::server
