#pragma once

#include <functional>
#include <optional>

#include "server/client/connection/cluster_connection.h"
#include "server/client/connection/retry_timer.h"
#include "server/client/pages/range_reader.h"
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
  ClusterConnection& cluster_;
  const std::string topic_{storage::kRemoteLogMetadataTopic};
  std::optional<RangeReader> reader_;
  ByPartition positions_;
};

}  // namespace muir::server::operations
