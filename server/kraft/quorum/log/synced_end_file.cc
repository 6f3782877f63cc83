#include "server/kraft/quorum/log/synced_end_file.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <utility>

#include <fmt/format.h>

#include "storage/disk/atomic_file.h"
#include "wire/record/crc32c.h"

namespace muir::server {
namespace {

constexpr std::size_t kSyncedOffsetDigits = 20;
constexpr std::size_t kSyncedEpochDigits = 10;
constexpr std::uint64_t kFileBytesMax = 4096;

// Every position has the same length, so that one write within one sector replaces another.
OwnedBytes encode(storage::OffsetAndEpoch end) {
  const std::string position = fmt::format("{:020} {:010}", end.offset.value, end.epoch.value);
  const std::string line = fmt::format("{} {:08x}\n", position, wire::crc32c(as_bytes(position)));
  const ByteView bytes = as_bytes(line);
  return {bytes.begin(), bytes.end()};
}

storage::OffsetAndEpoch decode(const OwnedBytes& bytes) {
  storage::OffsetAndEpoch end = storage::kBootstrapSnapshotId;
  if (bytes.size() != encode(end).size()) return end;
  const char* const offset = reinterpret_cast<const char*>(bytes.data());
  const char* const epoch = offset + kSyncedOffsetDigits + 1;
  std::from_chars(offset, offset + kSyncedOffsetDigits, end.offset.value);
  std::from_chars(epoch, epoch + kSyncedEpochDigits, end.epoch.value);
  return encode(end) == bytes ? end : storage::kBootstrapSnapshotId;
}

}  // namespace

Task<Result<std::optional<storage::OffsetAndEpoch>>> SyncedEndFile::read() {
  const auto bytes = co_await storage::read_file(disk_, path_, kFileBytesMax);
  if (!bytes) co_return bytes.error();
  std::optional<storage::OffsetAndEpoch> end;
  if (*bytes) end = decode(**bytes);
  co_return end;
}

Task<Result<void>> SyncedEndFile::raise(storage::OffsetAndEpoch end) {
  if (file_ && end == end_) co_return ok();
  const auto written = co_await write(end);
  if (!written && storage::is_out_of_space(written.error())) co_return ok();
  co_return written;
}

Task<Result<void>> SyncedEndFile::lower(storage::OffsetAndEpoch end) {
  if (file_ && end_.offset <= end.offset) co_return ok();
  // Without a file it is not known how far the log is synced.
  const storage::OffsetAndEpoch lowered = file_ ? end : storage::kBootstrapSnapshotId;
  const auto written = co_await write(lowered);
  if (!written) co_return written;
  co_return co_await file_->sync_data();
}

Task<Result<void>> SyncedEndFile::remove() {
  file_.reset();
  co_return co_await disk_.remove(path_);
}

Task<Result<void>> SyncedEndFile::write(storage::OffsetAndEpoch end) {
  end_ = end;
  OwnedBytes line = encode(end);
  if (file_) {
    const ByteView parts[] = {line};
    co_return co_await file_->write(0, parts);
  }
  const auto created = co_await storage::write_atomically(disk_, path_, std::move(line));
  if (!created) co_return created;
  auto opened = co_await disk_.open(path_, storage::OpenMode::read_write);
  if (!opened) co_return opened.error();
  file_ = std::move(*opened);
  co_return ok();
}

}  // namespace muir::server
