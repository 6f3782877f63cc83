#include "server/broker/tiering/kept_fetcher.h"

#include <algorithm>

#include "storage/disk/memory_file.h"
#include "storage/log/recovery/kept_pieces.h"
#include "wire/record/batch.h"

namespace muir::server {
namespace {

constexpr std::uint64_t kFetchedBytesAtOnce = 4 << 20;
constexpr std::chrono::milliseconds kBusyStorePause{50};

// The batches of one remote segment that have offsets of `wanted`, on their way into a file.
struct Download {
  storage::SegmentAddress address;
  storage::OffsetRange wanted;  // Grows to whole batches.
  Offset next;
  storage::FilePtr file;
  std::uint64_t size_bytes = 0;
  bool is_busy = false;
  bool is_done = false;
};

// After an unclean election, the segment of the later leader has the records that were in the log.
const storage::RemoteSegment* segment_with(const storage::RemoteSegments& segments, Offset offset) {
  const auto all = segments.containing(offset);
  const auto rank = [](const storage::RemoteSegment* one) { return one->epochs.back().epoch; };
  return all.empty() ? nullptr : *std::ranges::max_element(all, {}, rank);
}

// Appends the next batches.  Blocks.
storage::StoreResult<> download_some(storage::SegmentStore& store, storage::Disk& disk, const std::string& directory,
                                     Download& download) {
  storage::RemoteRange range{download.next, download.address.segment.end_offset(), kFetchedBytesAtOnce, true};
  range.skips_decryption = true;
  const auto batches = store.read(download.address, range, false);
  download.is_busy = !batches && batches.error().kind == storage::StoreError::Kind::busy;
  if (download.is_busy) return {};
  if (!batches) return batches.error();
  const ByteView bytes =
      batches->records.size_bytes == 0 ? ByteView() : storage::MemoryFile::bytes_of(batches->records);
  std::size_t size = 0;
  wire::BatchWalker walker(bytes);
  for (auto step = walker.next(); step && *step && download.next < download.wanted.end; step = walker.next()) {
    const bool is_v2 = (*step)->frame.is_v2();
    if (is_v2) download.wanted.begin = std::min(download.wanted.begin, (*step)->frame.offset);
    if (is_v2 && download.wanted.end <= (*step)->frame.offset) break;
    download.next = is_v2 ? wire::BatchView::parse((*step)->bytes)->end_offset() : (*step)->frame.offset + 1;
    size += (*step)->bytes.size();
  }
  download.is_done = size == 0 || download.wanted.end <= download.next;
  download.wanted.end = std::max(download.wanted.end, download.next);
  Result<void> done = ok();
  if (!download.file) {
    const auto file = disk.open(storage::fetched_segment_path(directory), storage::OpenMode::replace).get();
    if (file) download.file = *file;
    if (!file) done = file.error();
  }
  const ByteView part = bytes.first(size);
  if (done) done = download.file->write(download.size_bytes, std::span(&part, 1)).get();
  download.size_bytes += size;
  if (done && download.is_done) done = download.file->sync_data().get();
  return done ? storage::StoreResult<>() : storage::StoreError{.message = done.error().message()};
}

}  // namespace

Task<bool> KeptFetcher::fetch(storage::Disk& disk, KeptFetch fetch, Instant deadline) {
  if (context_.is_stopping) co_return false;
  const auto [entry, is_new] = running_.try_emplace(fetch.path, std::make_shared<AwaitedResult<bool>>());
  const auto done = entry->second;
  if (is_new) context_.tasks.spawn("fetch removed records", run(disk, std::move(fetch), done));
  co_await done->wait_until(deadline);
  co_return !done->value().has_value();
}

Task<void> KeptFetcher::run(storage::Disk& disk, KeptFetch fetch, std::shared_ptr<AwaitedResult<bool>> done) {
  const std::string original = origin_of(context_.image(), fetch.source.topic_id).name;
  const storage::RemotePartition partition{original.empty() ? fetch.topic : original, fetch.source.topic_id,
                                           fetch.source.partition};
  const std::string error = co_await fetch_all(disk, fetch, partition);
  if (!error.empty() && !context_.is_stopping)
    context_.warn(std::nullopt, "Failed to fetch removed records from the store", partition, error);
  running_.erase(fetch.path);
  done->set(true);
}

// Returns why it has failed, or an empty text.
Task<std::string> KeptFetcher::fetch_all(storage::Disk& disk, const KeptFetch& fetch,
                                         const storage::RemotePartition& partition) {
  const bool is_read = co_await metadata_.catch_up(fetch.source, context_.now());
  const TransferOwner owner = context_.broker.owner_of(partition.topic);
  while (!context_.is_stopping) {
    const auto read_mark = [&] { return storage::read_kept_mark(disk, fetch.path).run_inline(); };
    const auto mark = co_await pool_.run(read_mark);
    if (!mark || mark->lacking.empty()) break;
    const storage::OffsetRange lacking = mark->lacking.back();
    const storage::RemoteSegments* const segments = metadata_.segments_of(fetch.source);
    if (!is_read || segments == nullptr) co_return "the remote log metadata is not available";
    const storage::RemoteSegment* const segment = segment_with(*segments, lacking.end + -1);
    if (segment == nullptr) co_return fmt::format("no remote segment has offset {}", lacking.end.value - 1);
    const Offset begin = std::max(lacking.begin, segment->start_offset);
    Download download{{partition, *segment, owner.tenant}, {begin, lacking.end}, begin};
    const auto measure = [&] {
      return storage::has_room_for_kept_bytes(disk, fetch.path, download.address.segment.size_bytes, 0);
    };
    const bool fits = co_await pool_.run(measure);
    if (!fits) co_return "the disk has no room for them";
    const auto call_store = [&] { return download_some(*context_.broker.store, disk, fetch.path, download); };
    while (!download.is_done) {
      const auto downloaded = co_await context_.transfer(pool_, owner, call_store);
      if (download.is_busy) co_await context_.pauses.sleep(kBusyStorePause);
      if (context_.is_stopping) co_return "";
      if (!downloaded) co_return downloaded.error().message;
    }
    download.file.reset();
    const auto filled = co_await fill_kept_log(context_.broker.replicas, pool_, disk, fetch, download.wanted);
    if (!filled) co_return filled.error().message();
  }
  co_return "";
}

}  // namespace muir::server
