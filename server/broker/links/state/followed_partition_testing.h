#pragma once

#include <atomic>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/broker/links/state/linked_state.h"
#include "server/broker/links/state/state_cursor.h"
#include "server/coordinator/group/group_record.h"
#include "wire/record/batch_builder.h"

namespace muir::server {

// Returns the names of a link with the prefix `acme.`, which excludes the topic and the group `other`.
inline LinkNames names_into_acme(const std::string& source_prefix = "",
                                 std::shared_ptr<TopicIdCipher> cipher = nullptr) {
  LinkSettings settings;
  settings.topics = settings.groups = *LinkFilter::read({{"topics.exclude", "other"}}, "topics");
  return {LinkRecord{.prefix = "acme.", .source_prefix = source_prefix}, settings, std::move(cipher)};
}

inline CoordinatorRecord test_offset(std::int64_t offset, std::string_view group = "g", std::string_view topic = "t") {
  return offset_commit_record(group, topic, 0, {.offset = offset, .commit_timestamp = offset});
}

// A partition of a source, and a cursor that reads each batch when it is written.
struct FollowedPartition {
  FollowedPartition(StateTable& table, const LinkNames& link_names, FollowedTopic of = FollowedTopic::groups,
                    std::int32_t index = 0)
      : names(link_names), topic(of), cursor(of, table.part(of, index), 1) {
    cursor.begin_pass(0, 0);
    finish();
  }

  void finish() {
    cursor.set_high_watermark(end);
    cursor.finish().run_inline();
  }

  // These return false if the bytes are rejected, or if the cursor goes back.
  bool read(ByteView bytes) {
    const std::atomic<bool> is_cancelled{false};
    auto batches = decode_state_batches(names, topic, bytes, is_cancelled);
    if (!batches) return false;
    TurnBudget budget;
    for (StateBatch& batch : *batches) {
      if (!cursor.take(batch, budget).run_inline()) return false;
    }
    return true;
  }

  bool write(const std::vector<CoordinatorRecord>& records, std::int64_t producer = -1, bool is_control = false) {
    wire::BatchBuilder builder({.base_offset = Offset{end},
                                .compression = compression,
                                .producer_id = ProducerId{producer},
                                .producer_epoch = 3,
                                .is_transactional = producer >= 0,
                                .is_control = is_control});
    for (const CoordinatorRecord& one : records)
      builder.append({.timestamp = end++, .key = ByteView(one.key), .value = wire::NullableBytes(one.value)}).value();
    last_batch = *builder.build();
    return read(last_batch);
  }

  bool mark(std::int64_t producer, bool is_commit) {
    return write({{owned_bytes_of(big_endian_text<std::int32_t>(is_commit ? 1 : 0)), OwnedBytes(6)}}, producer, true);
  }

  const LinkNames& names;
  FollowedTopic topic;
  StateCursor cursor;
  wire::Compression compression;
  std::int64_t end = 0;
  OwnedBytes last_batch;
};

// Saves one batch of `from`, and loads it into `to`.  Returns false if there was none.
inline bool save_one_batch(StateTable& from, StateTable& to) {
  const auto records = from.take_unsaved();
  for (const CoordinatorRecord& record : records) CHECK(to.replay(record.key, record.value));
  return !records.empty();
}

}  // namespace muir::server
