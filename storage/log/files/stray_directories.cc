#include "storage/log/files/stray_directories.h"

#include <utility>

#include "storage/disk/atomic_file.h"
#include "storage/encryption/log_cipher.h"
#include "storage/log/files/partition_metadata.h"

namespace muir::storage {
namespace {

std::string path_below(const std::string& directory, std::string_view name) {
  return directory + "/" + std::string(name);
}

Result<StrayDirectory> describe_stray(Disk& disk, FoundPartition found) {
  StrayDirectory stray{std::move(found)};
  const auto names = disk.list(stray.found.path).get();
  if (!names) return names.error();
  for (const std::string& name : *names) {
    const auto status = disk.status(path_below(stray.found.path, name)).get();
    if (!status) return status.error();
    if (!*status) continue;
    stray.size_bytes += (*status)->size_bytes;
    if (name.ends_with(kLogSuffix)) stray.segments.push_back(name);
    if (name == kRemainsFile) stray.kept_at_ms = (*status)->modified_ms;
  }
  return stray;
}

}  // namespace

Result<std::vector<StrayDirectory>> list_stray_directories(Disk& disk, const std::string& log_dir) {
  const auto names = disk.list(log_dir).get();
  if (!names) return names.error();
  std::vector<StrayDirectory> strays;
  for (const std::string& name : *names) {
    const auto partition = name.ends_with(kStrayDirSuffix) ? parse_partition_directory(name) : std::nullopt;
    if (!partition) continue;
    auto stray = describe_stray(disk, {path_below(log_dir, name), *partition});
    if (!stray && stray.error() != std::errc::no_such_file_or_directory) return stray.error();
    if (stray) strays.push_back(std::move(*stray));
  }
  return strays;
}

Result<void> create_remains(Disk& disk, const std::string& log_directory, const std::string& path) {
  constexpr std::uint64_t kMetadataBytesMax = 1 << 20;
  if (const auto created = disk.create_directory(path).get(); !created) return created;
  if (const auto mark = disk.open(path_below(path, kRemainsFile), OpenMode::create).get(); !mark) return mark.error();
  for (const std::string_view name : {kPartitionMetadataFile, kEncryptionMetadataFile}) {
    auto bytes = read_file(disk, path_below(log_directory, name), kMetadataBytesMax).run_inline();
    if (!bytes) return bytes.error();
    if (!*bytes) continue;
    const auto written =
        write_atomically(disk, path_below(path, name), std::move(**bytes), NameDurability::with_directory).run_inline();
    if (!written) return written;
  }
  return disk.sync_directory(parent_directory(path)).get();
}

Result<void> add_to_remains(Disk& disk, const std::string& path, Offset base_offset, const FileSlice& batches) {
  OwnedBytes bytes(batches.size_bytes);
  const auto size = batches.file->read(batches.position, bytes).get();
  if (!size) return size.error();
  if (*size < bytes.size()) return Errc::corrupt_segment;
  return write_atomically(disk, path_below(path, offset_file_name(base_offset, kLogSuffix)), std::move(bytes))
      .run_inline();
}

}  // namespace muir::storage
