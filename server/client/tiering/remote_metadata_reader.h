#pragma once

#include <functional>
#include <map>

#include "server/client/connection/cluster_connection.h"
#include "server/client/connection/cluster_layout.h"
#include "server/client/connection/retry_timer.h"
#include "storage/tiering/remote_records.h"

namespace muir::server::operations {

// Reads __remote_log_metadata as a consumer without a group.  Blocks.  Used on the thread of its connection.
class RemoteMetadataReader {
 public:
  // Returns false to give up.
  using Visit = std::function<bool(const storage::RemoteRecord& record)>;

  explicit RemoteMetadataReader(ClusterConnection& cluster) : cluster_(cluster) {}

  // Looks up the leaders.  Returns the number of partitions, which is 0 if the topic does not exist.
  OperationResult<std::int32_t> find_partitions();
  // Visits the records that earlier calls have not, up to the current end.  Fails if `timer` expires before.
  OperationResult<> read(std::int32_t partition, const RetryTimer& timer, const Visit& visit);

 private:
  OperationResult<std::int64_t> offset_at(std::int32_t partition, std::int64_t timestamp);
  OperationResult<> fetch(std::int32_t partition, const Visit& visit);

  ClusterConnection& cluster_;
  const std::string topic_{storage::kRemoteLogMetadataTopic};
  ClusterLayout layout_;
  std::map<std::int32_t, std::int64_t> positions_;
};

}  // namespace muir::server::operations
