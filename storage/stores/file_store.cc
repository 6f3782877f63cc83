#include "storage/stores/file_store.h"

#include <atomic>
#include <cerrno>
#include <system_error>

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include "storage/stores/object_name.h"
#include "wire/base/owned_fd.h"
#include "wire/base/uuid.h"

namespace muir::storage {
namespace {

constexpr const char* kUnfinishedSuffix = ".part";
constexpr int kCreateAttemptsMax = 16;

std::string folder_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

// Describes errno.
StoreError file_error(std::string_view action, const std::string& path) {
  const int code = errno;
  const bool is_rejected = code == EACCES || code == EPERM || code == EROFS || code == ENOTDIR || code == ENAMETOOLONG;
  return {is_rejected ? StoreError::Kind::rejected : StoreError::Kind::unavailable,
          fmt::format("failed to {} {}: {}", action, path, std::generic_category().message(code))};
}

StoreError file_store_closed() { return {StoreError::Kind::unavailable, "the store is closed"}; }

// Some network file systems cannot sync a directory, and do not need it.
bool sync_folder(const std::string& path) {
  const OwnedFd folder(::open(path.empty() ? "/" : path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return folder && (::fsync(folder.get()) == 0 || errno == EINVAL);
}

StoreResult<> read_exactly(const OwnedFd& file, const std::string& name, std::uint64_t position, MutableByteView into) {
  while (!into.empty()) {
    const ssize_t count = ::pread(file.get(), into.data(), into.size(), static_cast<off_t>(position));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return file_error("read", name);
    if (count == 0) return StoreError{StoreError::Kind::damaged, fmt::format("{} ends before byte {}", name, position)};
    position += count;
    into = into.subspan(count);
  }
  return {};
}

class FileStore final : public ObjectStore {
 public:
  explicit FileStore(std::string root) : root_(std::move(root)) {
    while (root_.ends_with('/')) root_.pop_back();
  }

  StoreResult<std::uint64_t> put(const std::string& name, const Source& source) override {
    const auto path = path_of(name);
    if (!path) return path.error();
    std::string unfinished;
    const auto file = create_unfinished(*path, unfinished);
    if (!file) return file.error();
    auto size = write_durably(*file, unfinished, source);
    if (size && ::rename(unfinished.c_str(), path->c_str()) != 0) size = file_error("rename", unfinished);
    if (!size) {
      ::unlink(unfinished.c_str());
      return size;
    }
    // Another writer may have created a folder, and not yet have synced its parent.
    for (std::string folder = *path; folder.size() > root_.size();) {
      folder = folder_of(folder);
      if (!sync_folder(folder)) return file_error("sync", folder);
    }
    return size;
  }

  StoreResult<> read(const std::string& name, std::uint64_t position, MutableByteView into) override {
    const auto file = open(name);
    if (!file) return file.error();
    return read_exactly(*file, name, position, into);
  }

  StoreResult<OwnedBytes> get(const std::string& name, std::size_t bytes_max) override {
    const auto file = open(name);
    if (!file) return file.error();
    struct stat status = {};
    if (::fstat(file->get(), &status) != 0) return file_error("read", name);
    if (static_cast<std::uint64_t>(status.st_size) > bytes_max)
      return StoreError{StoreError::Kind::damaged, fmt::format("{} is larger than {} bytes", name, bytes_max)};
    OwnedBytes bytes(status.st_size);
    if (auto filled = read_exactly(*file, name, 0, bytes); !filled) return filled.error();
    return bytes;
  }

  StoreResult<> remove(const std::string& name) override {
    const auto path = path_of(name);
    if (!path) return path.error();
    for (const std::string& file : {*path + kUnfinishedSuffix, *path})
      if (::unlink(file.c_str()) != 0 && errno != ENOENT) return file_error("delete", file);
    std::string folder = folder_of(*path);
    if (!sync_folder(folder) && errno != ENOENT) return file_error("sync", folder);
    while (folder.size() > root_.size() && (::rmdir(folder.c_str()) == 0 || errno == ENOENT))
      folder = folder_of(folder);
    return check_root();
  }

  StoreResult<> list(const std::string& prefix, const std::function<void(const ObjectInfo&)>& visit) override {
    if (const auto path = path_of(prefix + "*"); !path) return path.error();
    if (auto root = check_root(); !root) return root;
    return list_folder(prefix.substr(0, prefix.rfind('/') + 1), prefix, visit);
  }

  void cancel() override { is_cancelled_ = true; }
  bool is_local() const override { return true; }

 private:
  StoreResult<std::string> path_of(const std::string& name) const {
    if (is_cancelled_) return file_store_closed();
    if (auto valid = check_object_name(name); !valid) return valid.error();
    if (name.starts_with('/')) return StoreError{StoreError::Kind::rejected, "the name of an object begins with /"};
    return root_ + "/" + name;
  }

  StoreResult<> check_root() const {
    struct stat status = {};
    if (root_.empty() || ::stat(root_.c_str(), &status) == 0) return {};
    if (errno != ENOENT) return file_error("open", root_);
    return StoreError{StoreError::Kind::rejected, fmt::format("the directory {} does not exist", root_)};
  }

  StoreResult<OwnedFd> open(const std::string& name) const {
    const auto path = path_of(name);
    if (!path) return path.error();
    OwnedFd file(::open(path->c_str(), O_RDONLY | O_CLOEXEC));
    if (file) return file;
    if (errno != ENOENT) return file_error("open", *path);
    if (auto root = check_root(); !root) return root.error();
    return StoreError{StoreError::Kind::not_found, *path + " does not exist"};
  }

  StoreResult<> create_folders(const std::string& path) const {
    for (auto end = path.find('/', root_.size() + 1); end != std::string::npos; end = path.find('/', end + 1)) {
      const std::string folder = path.substr(0, end);
      if (::mkdir(folder.c_str(), 0777) != 0 && errno != EEXIST && errno != ENOENT) return file_error("create", folder);
    }
    return check_root();
  }

  // Tries several times, because remove() deletes empty folders meanwhile.
  StoreResult<OwnedFd> create_unfinished(const std::string& path, std::string& unfinished) const {
    unfinished = path + kUnfinishedSuffix;
    for (int attempt = 1;; ++attempt) {
      OwnedFd file(::open(unfinished.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666));
      if (file) return file;
      if (attempt == kCreateAttemptsMax || (errno != EEXIST && errno != ENOENT)) return file_error("create", path);
      if (errno == EEXIST)  // Another process writes the same object.  A segment has only one writer.
        unfinished = fmt::format("{}.{}{}", path, Uuid::random().to_string(), kUnfinishedSuffix);
      else if (auto created = create_folders(path); !created)
        return created.error();
    }
  }

  StoreResult<std::uint64_t> write_durably(const OwnedFd& file, const std::string& path, const Source& source) const {
    std::uint64_t size = 0;
    while (true) {
      if (is_cancelled_) return file_store_closed();
      const auto piece = source();
      if (!piece) return piece.error();
      if (piece->empty()) break;
      for (ByteView rest = *piece; !rest.empty();) {
        const ssize_t count = ::write(file.get(), rest.data(), rest.size());
        if (count < 0 && errno != EINTR) return file_error("write", path);
        if (count > 0) rest = rest.subspan(count);
      }
      size += piece->size();
    }
    if (::fdatasync(file.get()) != 0) return file_error("sync", path);
    return size;
  }

  // `folder` is relative to the root, and is empty or ends with a slash.  Links are not followed.
  StoreResult<> list_folder(const std::string& folder, const std::string& prefix,
                            const std::function<void(const ObjectInfo&)>& visit) const {
    const std::string path = root_ + "/" + folder;
    const std::unique_ptr<DIR, int (*)(DIR*)> stream(::opendir(path.c_str()), ::closedir);
    if (!stream) return errno == ENOENT ? StoreResult<>() : file_error("list", path);
    while (!is_cancelled_) {
      errno = 0;
      const dirent* const entry = ::readdir(stream.get());
      if (entry == nullptr) return errno == 0 ? StoreResult<>() : file_error("list", path);
      const std::string own = entry->d_name;
      const std::string name = folder + own;
      if (own == "." || own == ".." || name == "lost+found" || !name.starts_with(prefix)) continue;
      struct stat status = {};
      if (::lstat((path + own).c_str(), &status) != 0 && errno != ENOENT) return file_error("list", path);
      if (S_ISDIR(status.st_mode)) {
        if (auto listed = list_folder(name + "/", prefix, visit); !listed) return listed;
      } else if (S_ISREG(status.st_mode) && !name.ends_with(kUnfinishedSuffix)) {
        visit({name, static_cast<std::uint64_t>(status.st_size),
               status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000});
      }
    }
    return file_store_closed();
  }

  std::string root_;  // Without a slash at its end.
  std::atomic<bool> is_cancelled_ = false;
};

}  // namespace

std::shared_ptr<ObjectStore> open_file_store(std::string root) { return std::make_shared<FileStore>(std::move(root)); }

}  // namespace muir::storage
