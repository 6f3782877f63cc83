#pragma once

#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "server/broker/links/copying/copied_partition.h"
#include "server/replica/following/follower_session.h"

namespace muir::server {

// The partitions of one fetch session at the source, and the translation to the source's names and ids.
// Owner: a CopyStream.
class CopySession {
 public:
  struct Fetched {
    CopiedPartitionPtr copy;
    const wire::FetchResponse::PartitionData* data = nullptr;
    LinkResult<> result{};
  };

  const std::map<PartitionKey, CopiedPartitionPtr>& members() const { return members_; }
  // Replaces a member of the same key.
  void add(CopiedPartitionPtr copy);
  void remove(const PartitionKey& key);

  // Puts a member into the next requests with its present offset, or leaves it out of them.
  void include(const CopiedPartition& copy);
  void exclude(CopiedPartition& copy);
  bool includes_any() const { return session_.size() > 0; }

  // The request is valid until the members change.
  wire::FetchRequest next_request();
  // Returns the parts of a response that were requested, each once.
  LinkResult<std::vector<Fetched>> read(const wire::FetchResponse& response);

 private:
  std::map<PartitionKey, CopiedPartitionPtr> members_;
  FollowerSession session_;
  // The topic ids here, by a name or an id of the source.  Empty after a change of the members.
  std::map<std::pair<std::string_view, Uuid>, Uuid> topics_;
};

}  // namespace muir::server
