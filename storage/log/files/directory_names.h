#pragma once

#include <string>

#include "storage/disk/disk.h"

namespace muir::storage {

// Names in a log's directory that a crash may undo.  The next flush syncs them, and nothing before it promises that
// anything is durable.
class DirectoryNames {
 public:
  // `directory` belongs to the log.
  DirectoryNames(Disk& disk, const std::string& directory) : disk_(disk), directory_(directory) {}

  const std::string& directory() const { return directory_; }

  void note_change() { has_unsynced_ = true; }             // A file got a name, or lost it.
  void note_new_directory() { is_new_directory_ = true; }  // The directory's own name is not synced either.
  bool has_unsynced() const { return has_unsynced_; }

  Task<Result<void>> sync() {
    has_unsynced_ = false;  // Names that change during the sync need another one.
    const auto synced = co_await disk_.sync_directory(directory_);
    if (!synced || !is_new_directory_) co_return synced;
    const std::string parent = parent_directory(directory_);
    const auto own = co_await disk_.sync_directory(parent);
    if (own) is_new_directory_ = false;
    co_return own;
  }

 private:
  Disk& disk_;
  const std::string& directory_;
  bool has_unsynced_ = false;
  bool is_new_directory_ = false;
};

}  // namespace muir::storage
