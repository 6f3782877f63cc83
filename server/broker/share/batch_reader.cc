#include "server/broker/share/batch_reader.h"

#include <algorithm>
#include <unordered_set>

#include "storage/log/batches/batch_scanner.h"

namespace muir::server {
namespace {

constexpr std::size_t kChunkBytes = 8 << 10;
constexpr std::uint64_t kGrowth = 4;

// Decides for each batch of a read, in order, whether its transaction was aborted.
class AbortedBatches {
 public:
  explicit AbortedBatches(std::vector<AbortedTransaction> transactions) : not_begun_(std::move(transactions)) {
    std::ranges::sort(not_begun_, std::greater{}, &AbortedTransaction::first_offset);
  }

  bool is_aborted(const storage::BatchHeader& batch) {
    for (; !not_begun_.empty() && not_begun_.back().first_offset <= batch.last_offset(); not_begun_.pop_back())
      producers_.insert(not_begun_.back().producer_id);
    if (batch.is_control()) producers_.erase(batch.producer_id);
    return batch.is_transactional() && producers_.contains(batch.producer_id);
  }

 private:
  std::vector<AbortedTransaction> not_begun_;  // The next one is last.
  std::unordered_set<ProducerId> producers_;   // Their current transaction is aborted.
};

// Returns the offsets of a batch from `from` on.  A compressed message of format 0 or 1, which has no leader epoch,
// does not say where it begins.  Its earlier records must not be taken for removed ones.
OffsetRange offsets_of(const storage::BatchHeader& batch, Offset from) {
  constexpr int kCodecBits = 7;
  const bool may_begin_earlier = batch.leader_epoch == kNoEpoch && (batch.attributes & kCodecBits) != 0;
  return {may_begin_earlier ? from : std::max(batch.base_offset, from), batch.last_offset() + 1};
}

// Reads the headers of the batches up to the one that reaches the end of `wanted`.
Task<Result<BatchesRead>> scan(PartitionRead read, OffsetRange wanted) {
  const storage::FileSlice& slice = read.records;
  BatchesRead result{{}, {slice.position}, slice.file, read.is_remote};
  if (slice.size_bytes == 0) co_return result;
  AbortedBatches aborted(std::move(read.aborted_transactions).value_or(std::vector<AbortedTransaction>{}));
  storage::BatchScanner scanner(slice.file, static_cast<std::uint32_t>(slice.position),
                                static_cast<std::uint32_t>(slice.position + slice.size_bytes), kChunkBytes);
  TurnBudget budget;
  for (Offset reached = wanted.first; reached < wanted.end;) {
    if (budget.is_spent(1)) co_await budget.next();
    const auto batch = co_await scanner.next();
    if (!batch) co_return batch.error();
    if (!*batch) break;
    const storage::BatchHeader& header = (*batch)->header;
    const OffsetRange offsets = offsets_of(header, reached);
    if (offsets.size() <= 0) break;
    result.batches.push_back({offsets, aborted.is_aborted(header)});
    result.positions.push_back((*batch)->end_position());
    reached = offsets.end;
  }
  co_return result;
}

}  // namespace

storage::FileSlice BatchesRead::slice_of(OffsetRange range) const {
  const auto after = [this](Offset offset) {
    return std::ranges::upper_bound(batches, offset, {}, [](const LogBatch& one) { return one.offsets.end; }) -
           batches.begin();
  };
  // A range that has only offsets that compaction has removed gets the next batch.
  const auto first = static_cast<std::size_t>(after(range.first));
  auto last = static_cast<std::size_t>(after(range.end + -1));
  if (last > first && batches[last].offsets.first >= range.end) --last;
  return {file, positions[first], positions[last + 1] - positions[first]};
}

Task<Result<BatchesRead>> BatchReader::read(Partition& partition, BatchesWanted wanted) {
  FetchReader reader;
  if (wanted.reads_committed) reader.isolation = FetchIsolation::txn_committed;
  PartitionFetch fetch{.fetch_offset = wanted.offsets.first,
                       .at_least_one_batch = wanted.at_least_one_batch,
                       .remote_wait = wanted.remote_wait};
  for (std::uint64_t bytes = read_bytes_;; bytes *= kGrowth) {
    fetch.bytes_max = std::min(bytes, wanted.bytes_max);
    auto read = co_await partition.reader().read(fetch, reader);
    if (!read) co_return read.error();
    const Offset end =
        std::min(wanted.offsets.end, wanted.reads_committed ? read->last_stable_offset : read->high_watermark);
    auto scanned = co_await scan(std::move(*read), wanted.offsets);
    if (!scanned) co_return scanned.error();
    const Offset reached = scanned->batches.empty() ? wanted.offsets.first : scanned->batches.back().offsets.end;
    const bool is_short = reached < end && bytes < wanted.bytes_max;
    if (scanned->is_remote) {  // Each attempt may wait for the store, so only the next fetch reads more.
      if (is_short && !scanned->batches.empty()) read_bytes_ = bytes * kGrowth;
      if (is_short || scanned->batches.empty()) co_return scanned;
    }
    if (is_short) continue;
    const std::uint64_t needed = scanned->positions.back() - scanned->positions.front();
    read_bytes_ = std::max(kReadBytesMin, needed + needed / 4);
    co_return scanned;
  }
}

}  // namespace muir::server
