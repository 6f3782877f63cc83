#include "server/replica/encryption/readability.h"

#include <algorithm>
#include <array>
#include <limits>

#include "storage/log/batches/batch_scanner.h"
#include "storage/log/files/log_directory.h"

namespace muir::server {
namespace {

using Keys = std::vector<storage::TenantKeyPtr>;

bool is_removed(const Error& error) { return error == boost::system::errc::no_such_file_or_directory; }

// Returns whether the rest of a file is the beginning of one encrypted batch, as a crash leaves it.
Result<bool> is_torn_encrypted_batch(storage::File& file, std::uint64_t position, std::uint64_t rest_bytes) {
  std::array<std::byte, wire::kBatchHeaderBytes> header{};
  if (rest_bytes <= header.size()) return true;
  const auto count = file.read(position, header).get();
  if (!count) return count.error();
  const auto frame = wire::BatchFrame::read(header);
  return frame && frame->size_bytes > rest_bytes && storage::is_encrypted_batch(header);
}

Result<void> check_segment(const storage::FilePtr& file, const Keys& keys, Readability& found) {
  const auto size = file->size().get();
  if (!size) return size.error();
  const auto end = static_cast<std::uint32_t>(std::min<std::uint64_t>(*size, std::numeric_limits<std::int32_t>::max()));
  storage::BatchScanner scanner(file, 0, end, storage::BatchScanner::kSequentialChunkBytes);
  std::optional<storage::WrappedKey> tried;
  bool is_decryptable = false;
  for (;;) {
    const auto batch = scanner.next().get();
    if (!batch && !storage::is_damage(batch.error())) return batch.error();
    if (!batch || !*batch) break;
    const auto bytes = scanner.bytes().get();
    if (!bytes) return bytes.error();
    if (!storage::is_encrypted_batch(*bytes)) {
      ++found.plain_batches;
      continue;
    }
    if (const storage::WrappedKey wrapped = storage::wrapped_key_of(*bytes); tried != wrapped) {
      tried = wrapped;
      is_decryptable = std::ranges::any_of(keys, [&](const auto& key) { return key->unwrap(wrapped).has_value(); });
    }
    ++(is_decryptable ? found.decryptable_batches : found.unreadable_batches);
  }
  const std::uint64_t rest_bytes = *size - scanner.position();
  const auto is_torn = is_torn_encrypted_batch(*file, scanner.position(), rest_bytes);
  if (!is_torn) return is_torn.error();
  if (!*is_torn) found.unknown_bytes += rest_bytes;
  return ok();
}

Result<void> check_partition(storage::Disk& disk, const std::string& directory, const Keys& keys, Readability& found) {
  const auto names = disk.list(directory).get();
  if (!names) return is_removed(names.error()) ? ok() : names.error();
  ++found.partitions;
  for (const std::string& name : *names) {
    if (name.find(storage::kLogSuffix) == std::string::npos) continue;
    const std::string path = std::string(directory).append("/").append(name);
    const auto file = disk.open(path, storage::OpenMode::read).get();
    if (!file && is_removed(file.error())) continue;
    if (!file) return file.error();
    ++found.segments;
    const auto checked = check_segment(*file, keys, found);
    if (!checked) return checked;
    const bool has_finding = found.plain_batches + found.decryptable_batches + found.unknown_bytes > 0;
    if (has_finding && found.first_finding.empty()) found.first_finding = path;
  }
  return ok();
}

}  // namespace

Result<void> check_readability(storage::Disk& disk, const std::string& log_dir, const std::string& prefix,
                               const Keys& keys, Readability& found) {
  const auto partitions = storage::list_partitions(disk, log_dir).run_inline();
  if (!partitions) return partitions.error();
  for (const storage::FoundPartition& partition : *partitions) {
    if (!partition.name.topic.starts_with(prefix)) continue;
    const auto checked = check_partition(disk, partition.path, keys, found);
    if (!checked) return checked;
  }
  return ok();
}

}  // namespace muir::server
