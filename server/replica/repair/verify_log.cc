#include "server/replica/repair/verify_log.h"

#include <algorithm>

#include <fcntl.h>

#include "server/runtime/yield_to_loop.h"
#include "storage/log/batches/batch_scanner.h"

namespace muir::server {
namespace {

constexpr std::uint32_t kVerifiedPerStepBytes = 256 << 10;

// Returns the offset after the last batch of a slice that is not empty.  Fails if one of them is damaged.
Task<Result<Offset>> check_batches_of(storage::FileSlice slice) {
  storage::BatchScanner scanner(slice.file, static_cast<std::uint32_t>(slice.position),
                                static_cast<std::uint32_t>(slice.position + slice.size_bytes), kVerifiedPerStepBytes);
  Offset end = kNoOffset;
  while (scanner.position() < slice.position + slice.size_bytes) {
    const auto batch = co_await scanner.next();
    if (!batch) co_return batch.error();
    if (!*batch) co_return storage::Errc::corrupt_segment;
    const auto intact = co_await scanner.check_crc();
    if (!intact) co_return intact.error();
    end = (*batch)->header.last_offset() + 1;
  }
  co_return end;
}

// Returns where to continue.
Task<Result<Offset>> verify_if_replicated(Partition& partition, Offset from, Offset end) {
  if (partition.state().registration().replicas.size() < 2) co_return end;
  const auto verified = co_await verify_next_batches(partition, from, end);
  if (!verified) co_return verified.error();
  co_return verified->end;
}

}  // namespace

void remove_from_page_cache(const storage::FileSlice& slice, bool with_following) {
  constexpr std::uint64_t kPageBytesMax = 2 << 20;  // The kernel keeps pages that the range covers only in part.
  const std::uint64_t begin = slice.position - slice.position % kPageBytesMax;
  const std::uint64_t end = slice.position + slice.size_bytes + (with_following ? kPageBytesMax : 0);
  ::posix_fadvise(slice.file->native_handle(), static_cast<off_t>(begin), static_cast<off_t>(end - begin),
                  POSIX_FADV_DONTNEED);
}

// The log trusts verified bytes while they are in memory, also if the cleaner has read them from the disk again.
Task<Result<VerifiedBatches>> verify_next_batches(Partition& partition, Offset from, Offset end) {
  const auto log = partition.shared_log();
  from = std::max(from, log->tiering().local_start_offset());
  for (bool was_evicted = false;; was_evicted = true) {
    const auto slice = co_await log->reader().read(from, kVerifiedPerStepBytes, true, end);
    if (!slice) {
      const auto recovered = co_await partition.failures().recover_from_read(*log, slice.error());
      if (!recovered) co_return recovered.error();
      co_return VerifiedBatches{from};
    }
    if (slice->bytes.size_bytes == 0) co_return VerifiedBatches{end};
    const auto checked = co_await check_batches_of(slice->bytes);
    if (checked) co_return VerifiedBatches{std::max(*checked, from + 1), slice->bytes};
    if (was_evicted) co_return checked.error();
    remove_from_page_cache(slice->bytes, true);
  }
}

Task<void> verify_log(HostedReplicas& replicas, PartitionKey key, Offset end, const bool& is_stopping) {
  for (Result<Offset> next = Offset{0}; next && *next < end && !is_stopping;) {
    const auto verify = [from = *next, end](Partition& partition) {
      return verify_if_replicated(partition, from, end);
    };
    next = co_await replicas.on_partition(key, verify);
    co_await YieldToLoop();
  }
}

}  // namespace muir::server
