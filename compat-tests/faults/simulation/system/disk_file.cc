#include "compat-tests/faults/simulation/system/disk_file.h"

#include <algorithm>

#include <fcntl.h>

#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/process.h"

namespace muir::simulation {
namespace {

void touch(Inode& inode) { inode.modified = this_process().machine().wall_clock(); }

}  // namespace

Location Location::of(std::string_view absolute_path) {
  if (!absolute_path.starts_with('/')) return {};
  const std::string_view mount = absolute_path.substr(1, absolute_path.find('/', 1) - 1);
  const auto& disks = this_process().machine().disks;
  const auto disk = disks.find(mount);
  if (disk == disks.end()) return {};
  return {disk->second, absolute_path.substr(mount.size() + 1)};
}

Outcome DiskFile::open(std::string_view path, int flags) {
  DescriptorTable& descriptors = this_process().descriptors;
  if (descriptors.is_full()) return -EMFILE;
  const Location location = Location::of(path);
  if (location.disk && (flags & O_CREAT) != 0 && !location.inode()) {
    if (const Outcome error = location.disk->access(Disk::Access::grow)) return error;
    if (location.disk->create(location.path, false) == 0) touch(*location.inode());
  }
  const InodePtr inode = location.inode();
  if (!inode) return -ENOENT;
  if ((flags & O_DIRECTORY) != 0 && !inode->is_directory) return -ENOTDIR;
  if ((flags & O_ACCMODE) != O_RDONLY && inode->is_directory) return -EISDIR;
  if ((flags & O_TRUNC) != 0) inode->contents.resize(0);
  return descriptors.add(std::make_shared<DiskFile>(location.disk, inode, flags));
}

Outcome DiskFile::read(std::span<char> into) {
  const Outcome count = read_at(position_, into);
  if (count > 0) position_ += static_cast<std::size_t>(count);
  return count;
}

Outcome DiskFile::write(std::string_view bytes) {
  const Outcome count = write_at((flags_ & O_APPEND) != 0 ? size() : position_, bytes);
  if (count > 0) position_ += static_cast<std::size_t>(count);
  return count;
}

Outcome DiskFile::read_at(std::size_t position, std::span<char> into) {
  if (const Outcome error = disk_->access(Disk::Access::read)) return error;
  if (position >= size()) return 0;
  return static_cast<Outcome>(inode_->contents.cached().copy(into.data(), into.size(), position));
}

Outcome DiskFile::write_at(std::size_t position, std::string_view bytes) {
  if ((flags_ & O_ACCMODE) == O_RDONLY) return -EBADF;
  const bool grows = position + bytes.size() > size();
  if (const Outcome error = disk_->access(grows ? Disk::Access::grow : Disk::Access::change)) {
    if (bytes.size() < 2 || scheduler().random.percent(70)) return error;
    bytes.remove_suffix(bytes.size() / 2);  // The error comes after a part was written.
  }
  inode_->contents.write(position, bytes);
  touch(*inode_);
  add_to_digest(std::hash<std::string_view>()(bytes));
  return std::ssize(bytes);
}

Outcome DiskFile::resize(std::size_t size) {
  if ((flags_ & O_ACCMODE) == O_RDONLY) return -EINVAL;
  if (const Outcome error = disk_->access(Disk::Access::change)) return error;
  inode_->contents.resize(size);
  touch(*inode_);
  return 0;
}

Outcome DiskFile::lock() {
  if (inode_->is_locked && !has_lock_) return -EAGAIN;
  inode_->is_locked = has_lock_ = true;
  return 0;
}

void DiskFile::close() {
  if (has_lock_) inode_->is_locked = false;
  OpenFile::close();
}

}  // namespace muir::simulation
