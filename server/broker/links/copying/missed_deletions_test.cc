#include "server/broker/links/copying/missed_deletions.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "wire/record/record.h"

namespace muir::server {
namespace {

// Each letter is the key at one offset.  A capital is a tombstone, and a dot was compacted.
std::string keyed_batch(std::int64_t base, std::string_view keys, ProducerId producer = kNoProducerId) {
  wire::BatchBuilder builder({.base_offset = Offset{base},
                              .producer_id = producer,
                              .is_transactional = producer != kNoProducerId,
                              .last_offset = Offset{base + std::ssize(keys) - 1}});
  for (const char letter : keys) {
    const std::string key(1, static_cast<char>(std::tolower(letter)));
    wire::NewRecord record{.timestamp = 1, .key = as_bytes(key)};
    if (letter == key[0]) record.value = as_bytes(key);
    const Offset offset{base++};
    if (letter != '.') CHECK(builder.append_at(offset, record));
  }
  return std::string(as_text(*builder.build()));
}

// Returns what the copy appends, as offsets and letters.  `!` is a marker.
std::string continued(const std::string& copy, const std::string& source, MissedDeletions::Copy here) {
  here.batch_bytes_max = 1 << 20;
  MissedDeletions missed(here);
  Offset end{0}, read{0};
  CHECK(missed.read_source(as_bytes(source), end));
  missed.end_source(0);
  CHECK(missed.read_copy(as_bytes(copy), read));
  missed.end_copy();
  const OwnedBytes filled = *missed.fill(as_bytes(source), here.end, end);
  std::string text;
  wire::BatchWalker walker(filled);
  for (auto step = walker.next(); *step; step = walker.next()) {
    const auto batch = wire::BatchView::parse((*step)->bytes);
    wire::RecordView record;
    for (wire::RecordReader reader(*batch, batch->records()); reader.has_next() && reader.next(record);) {
      const char key = batch->is_control() ? '!' : as_text(*record.key)[0];
      text += fmt::format("{}{} ", record.offset.value, record.value ? key : static_cast<char>(std::toupper(key)));
    }
  }
  return text;
}

TEST(MissedDeletions, TombstonesTakeFreeOffsetsBetweenAndInsideBatches) {
  EXPECT_EQ(continued(keyed_batch(0, "abcdE"), keyed_batch(0, "a....") + keyed_batch(6, "d.f."), {Offset{5}}),
            "5B 6d 7C 8f ");
}

TEST(MissedDeletions, NothingIsAddedForKeysThatTheSourceStillHas) {
  EXPECT_EQ(continued(keyed_batch(0, "ab"), keyed_batch(7, "a.B"), {Offset{2}}), "7a 9B ");
}

TEST(MissedDeletions, AKeyOfAnOpenTransactionHidesNoDeletion) {
  EXPECT_EQ(continued(keyed_batch(0, "a"), keyed_batch(2, "a", ProducerId{7}), {Offset{1}}), "1A 2a ");
}

TEST(MissedDeletions, AnAbortWhoseMarkerIsCleanedHidesNoLaterKey) {
  const ProducerId id{7};
  EXPECT_EQ(continued(keyed_batch(2, "a", id), keyed_batch(5, "b"), {Offset{4}, {}, {{id, Offset{0}, Offset{1}}}}),
            "4A 5b ");
}

TEST(MissedDeletions, ATransactionWhoseMarkerHasExpiredEndsBeforeTheNextOne) {
  const ProducerId id{7};
  const MissedDeletions::Copy here{Offset{2}, {{id, {Offset{1}}}}};
  const std::string first = keyed_batch(0, "a"), open = keyed_batch(1, "b", id), later = keyed_batch(4, "c", id);
  EXPECT_EQ(continued(first + open, first + later, here), "2! 4c ");
  EXPECT_EQ(continued(first + open, first + open + later, here), "4c ");
}

}  // namespace
}  // namespace muir::server
