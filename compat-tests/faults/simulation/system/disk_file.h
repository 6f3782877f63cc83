#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "compat-tests/faults/simulation/system/machine.h"

namespace muir::simulation {

// A path of the calling process, as a disk and a path on it.  `disk` is null if none is mounted there.
struct Location {
  std::shared_ptr<Disk> disk;
  std::string_view path;

  static Location of(std::string_view absolute_path);
  InodePtr inode() const { return disk ? disk->find(path) : nullptr; }
};

// An open file or directory of a disk.  Its functions block as long as the disk takes.
class DiskFile final : public OpenFile {
 public:
  // Does what open(2) does.
  static Outcome open(std::string_view path, int flags);

  DiskFile(std::shared_ptr<Disk> disk, InodePtr inode, int flags)
      : disk_(std::move(disk)), inode_(std::move(inode)), flags_(flags) {}

  Outcome read(std::span<char> into) override;
  Outcome write(std::string_view bytes) override;
  void close() override;

  Outcome read_at(std::size_t position, std::span<char> into);
  Outcome write_at(std::size_t position, std::string_view bytes);
  Outcome resize(std::size_t size);
  Outcome lock();
  bool draw_is_cached() const { return !scheduler().random.percent(disk_->cache_miss_percent); }

  Disk& disk() const { return *disk_; }
  const InodePtr& inode() const { return inode_; }
  std::size_t size() const { return inode_->contents.cached().size(); }

 private:
  std::shared_ptr<Disk> disk_;
  InodePtr inode_;
  const int flags_;
  std::size_t position_ = 0;
  bool has_lock_ = false;
};

}  // namespace muir::simulation
