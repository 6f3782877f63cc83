#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "storage/disk/disk.h"
#include "storage/disk/posix_disk.h"

namespace muir::storage {

// Shows the real files, and keeps every change in memory.  It opens files only for reading and takes no lock, so code
// that recovers a log can run beside the process that owns the log.  A file keeps the size that it had when it was
// first opened.  A change that the user of this process may not make fails as it would on the real disk.  Directories
// cannot be renamed.  Used on one thread.
class DryRunDisk final : public Disk {
 public:
  Io<FilePtr> open(const std::string& path, OpenMode mode) override;
  Io<std::optional<FileStatus>> status(const std::string& path) override;
  Io<std::vector<std::string>> list(const std::string& directory) override;
  Io<> rename(const std::string& from, const std::string& to) override;
  Io<> remove(const std::string& path) override;
  Io<> create_directory(const std::string& path) override;
  Io<> remove_directory(const std::string& path) override;
  Io<> sync_directory(const std::string& /*path*/) override { return ok(); }
  Io<std::unique_ptr<DiskLock>> lock(const std::string& path) override;

 private:
  class ChangedFile;
  using Entry = std::shared_ptr<ChangedFile>;

  Result<Entry> find(const std::string& path);
  Result<> check_parent(const std::string& path) const;

  PosixDisk real_;
  std::map<std::string, Entry> files_;  // Opened or changed files.  A null entry marks a removed file.
  std::set<std::string> new_directories_;
};

}  // namespace muir::storage
