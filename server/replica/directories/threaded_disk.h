#pragma once

#include <memory>
#include <string>
#include <vector>

#include "server/replica/directories/disk_calls.h"
#include "server/runtime/pool.h"
#include "storage/disk/disk.h"
#include "storage/disk/sync_threads.h"

namespace muir::server {

// Keeps a shard from waiting for a disk.  Syncs go to the SyncThreads of their log directory.  Reads that the page
// cache cannot serve, renames, removals, new directories and truncations go to a pool.  `disk` must respond inline; it
// serves all other calls, and all calls from threads that belong to no shard. If the process has no descriptor left,
// open() waits for one without blocking the shard (descriptor_reserve.h).
//
// Outlives every file that it opened, and the shards that use it.  Any thread may use it.
class ThreadedDisk final : public storage::Disk {
 public:
  // `log_dirs`: those whose files are treated so, if they are there.
  ThreadedDisk(storage::Disk& disk, const std::vector<std::string>& log_dirs);

  storage::Io<storage::FilePtr> open(const std::string& path, storage::OpenMode mode) override;
  storage::Io<std::optional<storage::FileStatus>> status(const std::string& path) override;
  storage::Io<std::vector<std::string>> list(const std::string& directory) override;
  storage::Io<> rename(const std::string& from, const std::string& to) override;
  storage::Io<> remove(const std::string& path) override;
  storage::Io<> create_directory(const std::string& path) override;
  storage::Io<> remove_directory(const std::string& path) override;
  storage::Io<> aside(std::function<void()> work) override;
  storage::Io<> sync_directory(const std::string& path) override;
  storage::Io<std::unique_ptr<storage::DiskLock>> lock(const std::string& path) override;

  // The calls that change or sync files and do not block a shard.
  const DiskCalls& calls() const { return calls_; }

 private:
  struct LogDirThreads {
    std::string prefix;  // "<log dir>/"
    std::unique_ptr<storage::SyncThreads> threads;
  };
  storage::SyncThreads* threads_of(const std::string& path);
  Result<storage::FilePtr> open_now(const std::string& path, storage::OpenMode mode);
  Task<Result<storage::FilePtr>> open_with_next_descriptor(std::string path, storage::OpenMode mode);

  storage::Disk& disk_;
  DiskCalls calls_;
  std::vector<LogDirThreads> log_dirs_;
  Pool pool_;
  Pool aside_;  // For work, so that nobody's work holds up anybody's reads.
};

}  // namespace muir::server
