#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "compat-tests/faults/simulation/system/file_contents.h"
#include "compat-tests/faults/simulation/system/open_file.h"

namespace muir::simulation {

class Process;

// A file or a directory.
struct Inode {
  bool is_directory = false;
  FileContents contents;
  std::map<std::string, std::shared_ptr<Inode>, std::less<>> entries;
  Duration modified{};
  std::uint64_t last_change = 0;  // A sync of this inode commits the disk's changes of names up to this one.
  bool is_locked = false;
  const Process* late_creator = nullptr;  // Set if there was an attempt to remove the file before it was created.
};

using InodePtr = std::shared_ptr<Inode>;

// Returns a copy of a file or a directory as a program sees it.  All of the copy is on stable storage.
InodePtr copy_of(const Inode& inode);

// The faults that a disk has now.  They are counts, because faults overlap.
struct DiskFaults {
  int slow = 0;
  int hanging_syncs = 0;
  int hanging_writes = 0;
  int hanging_reads = 0;
  int late_renames = 0;  // Some report a time-out, and take effect later.
  int full = 0;
  int failing = 0;
};

// A disk with a journaling file system.  Changes of names reach stable storage in their order, and independently of the
// contents of files.  Paths are relative to its root.
class Disk {
 public:
  enum class Access { read, change, grow, sync };

  Disk();

  // Blocks as long as the access takes, and returns its error or 0.  All other functions ignore the faults.
  Outcome access(Access kind);

  InodePtr find(std::string_view path) const;
  Outcome create(std::string_view path, bool is_directory);
  Outcome remove(std::string_view path, bool is_directory);
  Outcome rename(std::string_view from, std::string_view to);
  // Gives a file a second name after up to two seconds, even if it was removed meanwhile.
  void link_later(std::string_view from, std::string_view to);

  // These block, and may fail.
  Outcome sync(const InodePtr& inode);
  Outcome sync_all();

  void lose_power();
  // Replaces all files by copies of those in the directory `root`.  No process uses the disk.
  void restore(const Inode& root);
  // Returns all files by their paths.
  std::map<std::string, InodePtr> files() const;

  DiskFaults faults;
  WaitQueue truncations_and_renames;  // Woken at each, and at each removal.
  Duration sync_time_max = 2ms;
  std::size_t cache_miss_percent = 0;

 private:
  // Undoes a change of a name that is not yet on stable storage.
  struct Undo {
    std::uint64_t change;
    InodePtr directory;
    std::string name;
    InodePtr former;
  };

  InodePtr parent_of(std::string_view path) const;
  void set_entry(std::string_view path, const InodePtr& inode);
  Outcome store(const std::vector<InodePtr>& inodes, std::uint64_t last_change);

  InodePtr root_;
  std::deque<Undo> uncommitted_;
  std::set<std::string, std::less<>> missed_removals_;
  std::uint64_t last_change_ = 0;
};

}  // namespace muir::simulation
