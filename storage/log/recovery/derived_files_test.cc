#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/log/batches_testing.h"

namespace muir::storage {
namespace {

// The sanitizers are built with Clang, and are ten times slower.
#ifdef __clang__
constexpr std::size_t kDamageStep = 13;
#else
constexpr std::size_t kDamageStep = 1;
#endif

// A replica with four segments, three epochs, and transactions that are aborted in the next segment.
struct DerivedBench : testing::LogBench {
  static constexpr std::int64_t kFirstTime = 1'700'000'000'000;

  DerivedBench() {
    is_of_broker = has_other_copy = true;
    config.index_interval_bytes = 100;
    open();
    for (int i = 0; i < 3; ++i) add_segment(i);
    close();
  }

  void add_segment(int number) {
    const auto add = [&](testing::BatchSpec spec) {
      spec.base_offset = log->log_end_offset().value;
      spec.timestamp = kFirstTime + 100 * spec.base_offset;
      spec.leader_epoch = leader_epoch.value;
      EXPECT_TRUE(replicate(testing::make_batch(spec)));
    };
    add({.records = 2});
    EXPECT_TRUE(log->appender().roll().run_inline());
    add({.records = 1});
    leader_epoch = Epoch{2 * number};
    for (int sequence = 2 * number; sequence < 2 * number + 2; ++sequence) {
      OwnedBytes marker = testing::make_marker(7, 0, true, log->log_end_offset().value);
      store_big_endian(marker.data() + wire::kBatchMagicAt - sizeof(Epoch), leader_epoch.value);
      EXPECT_TRUE(replicate(marker));
      add({.records = 2});
      add({.producer_id = 7, .producer_epoch = 0, .base_sequence = sequence, .is_transactional = true});
    }
  }

  // Returns what clients and followers learn about each offset, after more records and another start.
  std::string observe(bool is_clean) {
    open(is_clean);
    add_segment(3);
    close();
    open(true);
    while (const auto gap = log->gaps().first()) EXPECT_TRUE(log->gaps().dismiss(*gap).run_inline());
    std::string text = "stable=" + std::to_string(log->last_stable_offset().value);
    for (Offset offset = log->log_start_offset(); offset < log->log_end_offset(); offset = offset + 1) {
      const auto bytes = read(offset, 1);
      const auto slice = log->reader().read(offset, 1, true, log->log_end_offset()).get();
      if (!bytes || !slice) return text + " unreadable";
      const auto aborted = log->reader().aborted_transactions_in(*slice, offset).get();
      const auto by_time = log->reader().offset_for_timestamp(kFirstTime + 100 * offset.value).run_inline();
      if (!aborted || !by_time || !*by_time) return text + " failed";
      const auto batch = wire::BatchView::parse(*bytes);
      text += "\n" + std::to_string(batch->base_offset().value) +
              " epoch=" + std::to_string(batch->leader_epoch().value) +
              " stored=" + std::to_string(log->leader_epochs().epoch_for_offset(offset).value_or(kNoEpoch).value) +
              " by_time=" + std::to_string((*by_time)->offset.value);
      for (const AbortedTxn& txn : *aborted)
        if (txn.first_offset <= offset) text += " aborted=" + std::to_string(txn.first_offset.value);
    }
    return text;
  }
};

std::vector<OwnedBytes> damaged_versions_of(const OwnedBytes& intact, std::size_t position) {
  std::vector<OwnedBytes> versions(5, intact);
  versions[0].resize(position);
  std::fill(versions[1].begin() + static_cast<std::ptrdiff_t>(position), versions[1].end(), std::byte{0});
  versions[2][position] ^= std::byte{1};
  versions[3][position] ^= std::byte{4};
  versions[4][position] ^= std::byte{128};
  return versions;
}

void expect_no_effect_of_damage(const std::string& path, const OwnedBytes& intact, bool is_clean) {
  const std::string expected = DerivedBench().observe(is_clean);
  for (std::size_t position = 0; position < intact.size();
       position += (path.ends_with(kSnapshotSuffix) ? 9 : 1) * kDamageStep) {
    int kind = 0;
    for (OwnedBytes& version : damaged_versions_of(intact, position)) {
      DerivedBench bench;
      bench.disk.put(path, std::move(version));
      ASSERT_EQ(bench.observe(is_clean), expected)
          << path << " byte=" << position << " kind=" << kind << " clean=" << is_clean;
      ++kind;
    }
  }
}

TEST(DerivedFiles, NoDamageOfOneChangesWhatReadersGet) {
  DerivedBench intact;
  const auto names = intact.disk.list("/data/t-0").get();
  for (const std::string& name : *names) {
    if (name.ends_with(kLogSuffix)) continue;
    for (const bool is_clean : {true, false})
      expect_no_effect_of_damage("/data/t-0/" + name, intact.disk.content("/data/t-0/" + name), is_clean);
  }
}

}  // namespace
}  // namespace muir::storage
