#include "storage/objects/disk_chunk_cache.h"

#include <algorithm>

#include <fcntl.h>
#include <sys/vfs.h>

#include "wire/record/crc32c.h"

namespace muir::storage {

bool DiskChunkCache::read(const Key& key, MutableByteView into) {
  const auto entry = find(key);
  // The last check detects a write that has taken the place meanwhile.
  return entry && entry->size_bytes == into.size() &&
         ::pread(file_.get(), into.data(), into.size(), static_cast<off_t>(entry->position)) == std::ssize(into) &&
         wire::crc32c(into) == entry->crc && find(key) == entry;
}

void DiskChunkCache::write(const Key& key, ByteView bytes) {
  if (!is_enabled() || bytes.empty() || bytes.size() > bytes_max_) return;
  const std::uint32_t crc = wire::crc32c(bytes);
  const std::lock_guard lock(mutex_);
  if (!file_ && !open_file()) return;
  remove(key);
  if (!has_room(bytes.size())) next_position_ = 0;
  if (!has_room(bytes.size())) return;
  const std::uint64_t end = next_position_ + bytes.size();
  for (auto old = keys_by_position_.lower_bound(next_position_);
       old != keys_by_position_.end() && (old->first < end || entries_.size() >= kEntriesMax);)
    remove((old++)->second);
  if (entries_.size() >= kEntriesMax) remove(keys_by_position_.begin()->second);
  if (::pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(next_position_)) != std::ssize(bytes)) {
    next_position_ = 0;
    return;
  }
  entries_[key] = {next_position_, bytes.size(), crc, ++writes_};
  keys_by_position_[next_position_] = key;
  next_position_ = end;
  file_bytes_ = std::max(file_bytes_, end);
}

void DiskChunkCache::erase(const Uuid& segment) {
  const std::lock_guard lock(mutex_);
  for (auto next = entries_.lower_bound({segment, 0}); next != entries_.end() && next->first.first == segment;)
    remove((next++)->first);
}

std::optional<DiskChunkCache::Entry> DiskChunkCache::find(const Key& key) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(key);
  if (found == entries_.end()) return std::nullopt;
  return found->second;
}

// Not every file system has O_TMPFILE.
bool DiskChunkCache::open_file() {
  const std::string path = directory_ + "/muir-chunks-" + Uuid::random().to_string();
  file_ = OwnedFd(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  return file_ && ::unlink(path.c_str()) == 0;
}

bool DiskChunkCache::has_room(std::size_t size_bytes) const {
  const std::uint64_t end = next_position_ + size_bytes;
  if (end <= file_bytes_) return true;
  struct statfs disk = {};
  return end <= bytes_max_ && ::fstatfs(file_.get(), &disk) == 0 &&
         disk.f_bavail * disk.f_frsize >= free_bytes_min_ + size_bytes;
}

void DiskChunkCache::remove(Key key) {
  if (const auto entry = entries_.extract(key)) keys_by_position_.erase(entry.mapped().position);
}

}  // namespace muir::storage
