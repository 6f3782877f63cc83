#pragma once

#include <map>
#include <memory>
#include <string>

#include "server/broker/tiering/awaited_result.h"
#include "server/broker/tiering/remote_metadata.h"
#include "server/replica/repair/kept_log_survey.h"

namespace muir::server {

// Copies removed records from the store into the kept log that lacks them, for an undelete.  It works from the newest
// to the oldest, a segment at a time, so a failure leaves a log without a gap.  It logs its failures.
// Owner: the Tiering, on the first shard.
class KeptFetcher {
 public:
  KeptFetcher(TieringContext& context, RemoteMetadata& metadata) : context_(context), metadata_(metadata) {}

  // See KeptStore::fetch.  `disk` outlives the tasks.
  Task<bool> fetch(storage::Disk& disk, KeptFetch fetch, Instant deadline);

 private:
  Task<void> run(storage::Disk& disk, KeptFetch fetch, std::shared_ptr<AwaitedResult<bool>> done);
  Task<std::string> fetch_all(storage::Disk& disk, const KeptFetch& fetch, const storage::RemotePartition& partition);

  TieringContext& context_;
  RemoteMetadata& metadata_;
  Pool pool_{2};
  std::map<std::string, std::shared_ptr<AwaitedResult<bool>>> running_;  // By path.
};

}  // namespace muir::server
