// The calls that take a path, or describe a file.
#include <cstdarg>
#include <cstdio>
#include <string>
#include <vector>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "compat-tests/faults/simulation/libc/system_call.h"
#include "compat-tests/faults/simulation/system/disk_file.h"

using namespace muir::simulation;

namespace {

constexpr unsigned long kBlockBytes = 4096;
constexpr unsigned long kBlocks = 1 << 24;

// Stands in the place of a DIR.
struct Listing {
  int descriptor = -1;
  std::vector<std::string> names;
  dirent entry{};
};

Outcome describe(const InodePtr& inode, struct stat* status) {
  if (!inode) return -ENOENT;
  *status = {};
  status->st_mode = inode->is_directory ? S_IFDIR | 0700 : S_IFREG | 0600;
  status->st_nlink = 1;
  status->st_size = std::ssize(inode->contents.cached());
  status->st_mtim = to_timespec(inode->modified);
  return 0;
}

// Changes a name on a disk, once the disk is ready.
template <class Change>
int change_name(const char* path, Disk::Access kind, Change change) {
  const Location location = Location::of(path);
  if (!location.disk) return finish(-EROFS);
  const Outcome error = location.disk->access(kind);
  return finish(error != 0 ? error : change(*location.disk, location.path));
}

}  // namespace

extern "C" {

int open(const char* path, int flags, ...) {
  std::va_list rest;
  va_start(rest, flags);
  const auto mode = va_arg(rest, mode_t);
  va_end(rest);
  SYSTEM_CALL(open, path, flags, mode);
  return finish(DiskFile::open(path, flags));
}

// The product reads /proc and /sys by streams.  A simulated machine has neither.
FILE* fopen64(const char* path, const char* mode) {
  SYSTEM_CALL(fopen64, path, mode);
  if (Location::of(path).inode()) not_simulated(std::string("a stream for ") + path);
  errno = ENOENT;
  return nullptr;
}

FILE* fopen(const char* path, const char* mode) { return ::fopen64(path, mode); }

int stat(const char* path, struct stat* status) noexcept {
  SYSTEM_CALL(stat, path, status);
  return finish(describe(Location::of(path).inode(), status));
}

int lstat(const char* path, struct stat* status) noexcept {
  SYSTEM_CALL(lstat, path, status);
  return ::stat(path, status);
}

int fstat(int descriptor, struct stat* status) noexcept {
  SYSTEM_CALL(fstat, descriptor, status);
  return with<DiskFile>(descriptor, [&](const DiskFile& file) { return describe(file.inode(), status); });
}

// All inodes have the number 0, so a node does not notice that its disk is a copy.
int statx(int directory, const char* path, int flags, unsigned mask, struct statx* status) noexcept {
  SYSTEM_CALL(statx, directory, path, flags, mask, status);
  *status = {};
  return finish(Location::of(path).inode() ? 0 : -ENOENT);
}

int access(const char* path, int mode) noexcept {
  SYSTEM_CALL(access, path, mode);
  return finish(Location::of(path).inode() ? 0 : -ENOENT);
}

int statvfs(const char* path, struct statvfs* status) noexcept {
  SYSTEM_CALL(statvfs, path, status);
  const Location location = Location::of(path);
  if (!location.inode()) return finish(-ENOENT);
  const unsigned long free = location.disk->faults.full > 0 ? 0 : kBlocks / 2;
  *status = {kBlockBytes, kBlockBytes, kBlocks, free, free, kBlocks, kBlocks, kBlocks};
  return 0;
}

int mkdir(const char* path, mode_t mode) noexcept {
  SYSTEM_CALL(mkdir, path, mode);
  if (Location::of(path).inode()) return finish(-EEXIST);
  return change_name(path, Disk::Access::grow,
                     [](Disk& disk, std::string_view name) { return disk.create(name, true); });
}

int rmdir(const char* path) noexcept {
  SYSTEM_CALL(rmdir, path);
  return change_name(path, Disk::Access::change,
                     [](Disk& disk, std::string_view name) { return disk.remove(name, true); });
}

int unlink(const char* path) noexcept {
  SYSTEM_CALL(unlink, path);
  if (const Location location = Location::of(path); !location.inode())  // It does not wait for the disk.
    return finish(location.disk ? location.disk->remove(location.path, false) : -ENOENT);
  return change_name(path, Disk::Access::change,
                     [](Disk& disk, std::string_view name) { return disk.remove(name, false); });
}

int rename(const char* from, const char* to) noexcept {
  SYSTEM_CALL(rename, from, to);
  const Location target = Location::of(to);
  return change_name(from, Disk::Access::change, [&](Disk& disk, std::string_view name) -> Outcome {
    if (disk.faults.late_renames > 0 && scheduler().random.percent(30)) {
      disk.link_later(name, target.path);
      return -ETIMEDOUT;
    }
    return &disk == target.disk.get() ? disk.rename(name, target.path) : -EXDEV;
  });
}

DIR* opendir(const char* path) {
  SYSTEM_CALL(opendir, path);
  const int descriptor = ::open(path, O_RDONLY | O_DIRECTORY);
  if (descriptor < 0) return nullptr;
  auto* const listing = new Listing{descriptor};
  const InodePtr directory = Location::of(path).inode();
  for (const auto& [name, inode] : directory->entries) listing->names.push_back(name);
  return reinterpret_cast<DIR*>(listing);
}

dirent* readdir(DIR* stream) {
  SYSTEM_CALL(readdir, stream);
  Listing& listing = *reinterpret_cast<Listing*>(stream);
  if (listing.names.empty()) return nullptr;
  listing.entry = {};
  listing.names.back().copy(listing.entry.d_name, sizeof listing.entry.d_name - 1);
  listing.names.pop_back();
  return &listing.entry;
}

int closedir(DIR* stream) {
  SYSTEM_CALL(closedir, stream);
  const std::unique_ptr<Listing> listing(reinterpret_cast<Listing*>(stream));
  return ::close(listing->descriptor);
}

}  // extern "C"
