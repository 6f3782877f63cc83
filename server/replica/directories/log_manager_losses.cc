// Which logs of the LogManager have lost records since a clean stop.

#include <algorithm>
#include <future>

#include "server/replica/directories/log_manager.h"
#include "server/runtime/log.h"
#include "storage/log/recovery/lost_records.h"

namespace muir::server {

// Each directory has its own thread, if the system grants one.
void LogManager::find_incomplete_logs() {
  const auto policy =
      settings_.recovery_threads_per_dir > 0 ? std::launch::async | std::launch::deferred : std::launch::deferred;
  std::vector<std::future<storage::LostRecords>> searches;
  for (const Managed& managed : dirs_)
    if (managed.open)
      searches.push_back(std::async(policy, storage::find_lost_records, std::ref(disk_), managed.dir.path));

  storage::LostRecords all;
  for (auto& search : searches) {
    storage::LostRecords lost = search.get();
    all.shortened.merge(lost.shortened);
    all.missing.merge(lost.missing);
    all.present.merge(lost.present);
  }
  incomplete_ = std::move(all.shortened);
  for (const storage::PartitionName& name : all.missing)
    if (!all.present.contains(name)) incomplete_.insert(name);  // An operator may move a log to another directory.
  for (const storage::PartitionName& name : incomplete_) {
    log_error("Log has lost records since the clean shutdown", field("topic", name.topic),
              field("partition", name.partition.value));
  }
}

}  // namespace muir::server
