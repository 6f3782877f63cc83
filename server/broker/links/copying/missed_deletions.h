#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/metadata/calls/link_error.h"
#include "storage/log/compaction/cleaned_transactions.h"
#include "wire/base/uuid.h"
#include "wire/record/batch.h"
#include "wire/record/batch_builder.h"
#include "wire/record/compression.h"

namespace muir::server {

// Replaces the tombstones and markers that the source's cleaner has removed before they were copied.  Each of them has
// left a free offset beyond the end of the copy, so the copy needs no truncation (docs/internals/link-copying.md).
// Pure.  The functions are called in the order of this file, by one thread at a time.
class MissedDeletions {
 public:
  static constexpr std::size_t kSourceKeysMax = 50'000'000;
  static constexpr std::size_t kMissedBytesMax = 256 << 20;

  struct OpenTransaction {
    Offset first_offset;
    std::int16_t epoch = 0;
    std::int32_t coordinator_epoch = 0;
  };
  struct Copy {
    Offset end;
    std::map<ProducerId, OpenTransaction> open;
    std::vector<storage::AbortedTxn> aborted;
    std::size_t batch_bytes_max = 0;
    std::int64_t now_ms = 0;
  };

  explicit MissedDeletions(Copy copy);

  // These take the batches of a whole log in parts, and advance `next`.  Beyond a limit they fail with a final error.
  LinkResult<> read_source(ByteView batches, Offset& next);
  // Tombstones that expire before `copied_by_ms` may be missed too.
  void end_source(std::int64_t copied_by_ms);
  LinkResult<> read_copy(ByteView batches, Offset& next);
  void end_copy();

  // Returns the number of tombstones and markers that have no offset yet.
  std::size_t count() const { return keys_.size() + copy_.open.size(); }

  // Returns `batches`, which continue the copy at `from`, with tombstones and markers at their free offsets.  `end` is
  // that of read_source(): after it, the source may have a key again.
  LinkResult<OwnedBytes> fill(ByteView batches, Offset from, Offset end);

 private:
  template <class Visit>
  LinkResult<> visit_records(const wire::BatchView& batch, Visit visit);
  std::uint64_t hash_of(ByteView key) const;
  void follow_transaction(const wire::BatchView& batch);
  bool is_aborted(const wire::BatchView& batch) const;
  void settle_keys(const wire::BatchView& control);
  void fill_before(const wire::BatchView& batch, Offset from, Offset end, OwnedBytes& out);
  LinkResult<> fill_within(const wire::BatchView& batch, OwnedBytes& out);
  void add_tombstones(wire::BatchBuilder& builder, Offset end, std::int64_t timestamp);

  Copy copy_;  // `open` keeps the transactions whose marker the source lacks.
  const Uuid secret_ = Uuid::random();
  wire::Decompressor decompressor_;
  std::map<ProducerId, std::map<Offset, Offset>> aborted_;  // The first offsets of transactions, by their last.
  std::map<ProducerId, bool> continued_;  // Whether the next batch of such a producer at the source is an abort.
  std::deque<std::uint64_t> source_keys_;
  std::map<ProducerId, std::deque<std::uint64_t>> undecided_;  // These keys count once their transaction commits.
  std::size_t source_key_count_ = 0;
  std::vector<std::pair<std::uint64_t, std::int64_t>> expiring_;  // Keys of tombstones, and their delete horizons.
  std::set<std::string, std::less<>> missed_;
  std::size_t missed_bytes_ = 0;
  std::deque<std::string> keys_;
};

}  // namespace muir::server
