#include "storage/disk/dry_run_disk.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <unistd.h>

namespace muir::storage {
namespace {

Error error_of(int number) { return {number, boost::system::system_category()}; }

Result<> check_access(const std::string& path, int mode) {
  if (::access(path.c_str(), mode) != 0) return last_system_error();
  return ok();
}

// Returns the one spelling of a path under which changes are kept.
std::string normal(const std::string& path) {
  std::string text;
  for (const char letter : path)
    if (letter != '/' || !text.ends_with('/')) text += letter;
  if (text.size() > 1 && text.ends_with('/')) text.pop_back();
  return text;
}

}  // namespace

// The first bytes of a real file, with the writes since then over them.
class DryRunDisk::ChangedFile final : public File {
 public:
  ChangedFile() = default;
  ChangedFile(FilePtr real, const FileStatus& status, const Result<>& may_write)
      : real_(std::move(real)), real_bytes_(status.size_bytes), status_(status), may_write_(may_write) {}

  const FileStatus& status() const { return status_; }
  const Result<>& may_write() const { return may_write_; }

  Io<std::size_t> read_stored(std::uint64_t position, MutableByteView into) override {
    if (position >= status_.size_bytes) return std::size_t{0};
    into = into.first(std::min<std::uint64_t>(into.size(), status_.size_bytes - position));
    std::ranges::fill(into, std::byte{0});
    if (position < real_bytes_) {
      const auto read =
          real_->read(position, into.first(std::min<std::uint64_t>(into.size(), real_bytes_ - position))).get();
      if (!read) return read.error();
    }
    for (const auto& [start, bytes] : writes_) {
      const std::uint64_t begin = std::max(start, position);
      const std::uint64_t end = std::min(start + bytes.size(), position + into.size());
      if (begin < end) std::copy_n(bytes.data() + (begin - start), end - begin, into.data() + (begin - position));
    }
    return into.size();
  }

  Io<> write(std::uint64_t position, std::span<const ByteView> parts) override {
    for (const ByteView part : parts) {
      writes_.emplace_back(position, OwnedBytes(part.begin(), part.end()));
      position += part.size();
    }
    status_.size_bytes = std::max(status_.size_bytes, position);
    return ok();
  }

  Io<> truncate(std::uint64_t size_bytes) override {
    status_.size_bytes = size_bytes;
    real_bytes_ = std::min(real_bytes_, size_bytes);
    for (auto& [start, bytes] : writes_)
      bytes.resize(start >= size_bytes ? 0 : std::min<std::uint64_t>(bytes.size(), size_bytes - start));
    return ok();
  }

  Io<> set_modified(std::int64_t modified_ms) override {
    status_.modified_ms = modified_ms;
    return ok();
  }

  Io<> sync_data() override { return ok(); }
  bool has_unsynced_writes() const override { return false; }
  Io<> preallocate(std::uint64_t /*size_bytes*/) override { return ok(); }
  Io<std::uint64_t> size() override { return status_.size_bytes; }
  Io<bool> is_resident(std::uint64_t /*position*/, std::uint64_t /*size_bytes*/) override { return true; }
  int native_handle() const override { return -1; }

 private:
  FilePtr real_;  // Null for a new file.
  std::uint64_t real_bytes_ = 0;
  FileStatus status_;
  Result<> may_write_ = ok();
  std::vector<std::pair<std::uint64_t, OwnedBytes>> writes_;  // Position and bytes, oldest first.
};

// Returns null if there is no such file.
Result<DryRunDisk::Entry> DryRunDisk::find(const std::string& path) {
  if (const auto known = files_.find(normal(path)); known != files_.end()) return known->second;
  const auto found = real_.status(path).get();
  if (!found) return found.error();
  if (!*found) return Entry();
  if ((*found)->is_directory) return error_of(EISDIR);
  auto file = real_.open(path, OpenMode::read).get();
  if (!file) return file.error();
  return files_[normal(path)] = std::make_shared<ChangedFile>(std::move(*file), **found, check_access(path, W_OK));
}

Result<> DryRunDisk::check_parent(const std::string& path) const {
  const std::string parent = parent_directory(normal(path));
  return new_directories_.contains(parent) ? Result<>(ok()) : check_access(parent, W_OK | X_OK);
}

Io<FilePtr> DryRunDisk::open(const std::string& path, OpenMode mode) {
  auto file = find(path);
  if (!file) return file.error();
  if (!*file) {
    if (mode == OpenMode::read || mode == OpenMode::read_write) return error_of(ENOENT);
    if (const auto allowed = check_parent(path); !allowed) return allowed.error();
    *file = files_[normal(path)] = std::make_shared<ChangedFile>();
  }
  if (mode != OpenMode::read && !(*file)->may_write()) return (*file)->may_write().error();
  if (mode == OpenMode::replace) static_cast<void>((*file)->truncate(0).get());
  return FilePtr(*file);
}

Io<std::optional<FileStatus>> DryRunDisk::status(const std::string& path) {
  if (new_directories_.contains(normal(path))) return std::optional(FileStatus{.is_directory = true});
  const auto known = files_.find(normal(path));
  if (known == files_.end()) return real_.status(path);
  return known->second ? std::optional(known->second->status()) : std::nullopt;
}

Io<std::vector<std::string>> DryRunDisk::list(const std::string& directory) {
  const std::string parent = normal(directory);
  std::set<std::string> names;
  if (!new_directories_.contains(parent)) {
    const auto real = real_.list(directory).get();
    if (!real) return real.error();
    names.insert(real->begin(), real->end());
  }
  const auto name_of = [](const std::string& path) { return path.substr(path.rfind('/') + 1); };
  for (const auto& [path, file] : files_) {
    if (parent_directory(path) != parent) continue;
    if (file)
      names.insert(name_of(path));
    else
      names.erase(name_of(path));
  }
  for (const std::string& path : new_directories_)
    if (parent_directory(path) == parent) names.insert(name_of(path));
  return std::vector<std::string>(names.begin(), names.end());
}

Io<> DryRunDisk::rename(const std::string& from, const std::string& to) {
  const auto file = find(from);
  if (!file) return file.error();
  if (!*file) return error_of(ENOENT);
  for (const std::string& path : {from, to})
    if (const auto allowed = check_parent(path); !allowed) return allowed.error();
  files_[normal(from)] = nullptr;
  files_[normal(to)] = *file;
  return ok();
}

Io<> DryRunDisk::remove(const std::string& path) {
  const auto found = status(path).get();
  if (!found) return found.error();
  if (!*found) return ok();
  if (const auto allowed = check_parent(path); !allowed) return allowed.error();
  files_[normal(path)] = nullptr;
  return ok();
}

Io<> DryRunDisk::create_directory(const std::string& path) {
  const auto found = status(path).get();
  if (!found) return found.error();
  if (*found) return (*found)->is_directory ? Result<>(ok()) : Result<>(error_of(EEXIST));
  const std::string own = normal(path);
  const std::string parent = parent_directory(own);
  if (parent == own) return error_of(ENOENT);
  if (const auto created = create_directory(parent).get(); !created) return created.error();
  if (const auto allowed = check_parent(own); !allowed) return allowed.error();
  new_directories_.insert(own);
  return ok();
}

Io<> DryRunDisk::remove_directory(const std::string& path) {
  const auto names = list(path).get();
  if (names && !names->empty()) return error_of(ENOTEMPTY);
  if (new_directories_.erase(normal(path)) > 0) return ok();
  return remove(path);
}

Io<std::unique_ptr<DiskLock>> DryRunDisk::lock(const std::string& path) {
  if (const auto file = open(path, OpenMode::create).get(); !file) return file.error();
  return std::make_unique<DiskLock>();
}

}  // namespace muir::storage
