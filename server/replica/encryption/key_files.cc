#include "server/replica/encryption/key_files.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/runtime/troubles.h"
#include "storage/disk/atomic_file.h"
#include "storage/log/files/meta_properties.h"

namespace muir::server {
namespace {

constexpr std::uint64_t kKeyFileBytesMax = 8 << 20;  // More than kKeysMax of the longest lines.

}  // namespace

KeyFiles::KeyFiles(storage::Disk& disk, const std::vector<std::string>& log_dirs, std::string tenant)
    : disk_(disk), log_dirs_(log_dirs), tenant_(std::move(tenant)) {}

std::vector<std::string> KeyFiles::paths_in(const std::string& log_dir) const {
  const std::string path = fmt::format("{}/muir-keys.{}", log_dir, tenant_);
  return {path, path + ".copy"};
}

Result<WrappedKeys> KeyFiles::read(const std::string& path) const {
  const auto bytes = storage::read_file(disk_, path, kKeyFileBytesMax).run_inline();
  if (!bytes) return bytes.error();
  return *bytes ? parse_wrapped_keys(as_text(**bytes)) : WrappedKeys();
}

WrappedKeys KeyFiles::load() const {
  WrappedKeys keys = saved_;
  for (const std::string& log_dir : log_dirs_) {
    for (const std::string& path : paths_in(log_dir))
      if (auto found = read(path)) keys.merge(*found);
  }
  return keys;
}

Result<void> KeyFiles::save_in(const std::string& log_dir, const WrappedKeys& keys, const WrappedKeys& loaded) {
  // The mount point of an absent disk must not count as that disk.
  const auto formatted = disk_.status(fmt::format("{}/{}", log_dir, storage::kMetaPropertiesFile)).get();
  if (!formatted) return formatted.error();
  if (!*formatted) return make_error_code(boost::system::errc::no_such_device);
  for (const std::string& path : paths_in(log_dir)) {
    const auto found = read(path);
    if (!found) return found.error();
    if (*found == keys) continue;
    if (!std::ranges::all_of(*found, [&](const auto& key) { return keys.contains(key) || loaded.contains(key); }))
      return make_error_code(boost::system::errc::resource_unavailable_try_again);
    const std::string text = format_wrapped_keys(keys);
    const ByteView bytes = as_bytes(text);
    const auto written = storage::write_atomically(disk_, path, OwnedBytes(bytes.begin(), bytes.end())).run_inline();
    if (!written) return written;
  }
  // An earlier attempt, or an earlier process, may have ended between the rename and its sync.
  return is_synced_ ? ok() : disk_.sync_directory(log_dir).get();
}

KeyFiles::Saved KeyFiles::save(const WrappedKeys& keys, const WrappedKeys& loaded) {
  if (keys.empty()) return {true, ""};
  if (keys.size() > kKeysMax) return {false, fmt::format("a tenant cannot have more than {} keys", kKeysMax)};
  const Troubles::Attempt attempt(Job::key_rotation, tenant_);
  Saved saved;
  for (const std::string& log_dir : log_dirs_) {
    if (const auto done = save_in(log_dir, keys, loaded))
      saved.is_anywhere = true;
    else
      saved.failure = fmt::format("failed to write {}: {}", paths_in(log_dir).front(), done.error().message());
  }
  is_synced_ = saved.failure.empty();
  if (saved.is_anywhere) saved_ = keys;
  return saved;
}

void KeyFiles::remove() {
  saved_.clear();
  for (const std::string& log_dir : log_dirs_)
    for (const std::string& path : paths_in(log_dir)) static_cast<void>(disk_.remove(path).get());
}

}  // namespace muir::server
