#include "server/broker/links/state/state_table.h"

#include "wire/codec/reader.h"

namespace muir::server {
namespace {

constexpr char kSectionRecord = 'S';

std::optional<OwnedBytes> position_value(const std::optional<StatePosition>& position) {
  if (!position) return std::nullopt;
  return owned_bytes_of(big_endian_text(position->scope) + big_endian_text(position->next_offset) +
                        big_endian_text(position->last_batch) + big_endian_text(position->described_ms));
}

// Returns the bytes of the added entries.  Removals come last, so that a crash between two batches loses no offset.
std::size_t take_part(const std::string& prefix, StateTable::Part& part, std::vector<CoordinatorRecord>& records) {
  auto& [written, removed, estimate] = part.unsaved;
  std::size_t bytes = 0;
  while (bytes < StateTable::kAtomicBytesMax && !written.empty()) {
    const auto key = written.extract(written.begin());
    const StateEntry& entry = part.section.entries().at(key.value());
    records.push_back(
        {owned_bytes_of(prefix + key.value()), owned_bytes_of(big_endian_text(entry.order) + entry.value)});
    bytes += key.value().size() + entry.value.size();
  }
  while (bytes < StateTable::kAtomicBytesMax && !removed.empty()) {
    const auto key = removed.extract(removed.begin());
    records.push_back({owned_bytes_of(prefix + key.value()), std::nullopt});
    bytes += key.value().size();
  }
  const bool is_whole = written.empty() && removed.empty();
  if (is_whole) estimate = 0;
  if (is_whole || !part.position) {
    part.saved_position = part.position;
  } else if (part.saved_position) {
    part.saved_position->scope = 0;
  }
  records.push_back({owned_bytes_of(prefix), position_value(part.saved_position)});
  return bytes;
}

}  // namespace

StateTable::Part& StateTable::part(FollowedTopic topic, std::int32_t partition) {
  return parts_.try_emplace({topic, partition}, topic).first->second;
}

Task<void> StateTable::keep_only(FollowedTopic topic, std::int32_t begin, std::int32_t end) {
  for (auto& [id, one] : parts_) {
    if (id.first != topic || (id.second >= begin && id.second < end)) continue;
    one.position.reset();
    if (!one.section.entries().empty()) co_await one.section.clear();
  }
}

std::vector<const StateSection*> StateTable::sections(FollowedTopic topic) const {
  std::vector<const StateSection*> found;
  for (const auto& [id, one] : parts_) {
    if (id.first != topic || !one.position) continue;
    found.push_back(&one.section);
    if (id.second == kDescribed) break;
  }
  return found;
}

std::optional<std::int64_t> StateTable::described_ms(FollowedTopic topic) const {
  const auto found = parts_.find({topic, kDescribed});
  if (found == parts_.end() || !found->second.position) return std::nullopt;
  return found->second.position->described_ms;
}

std::size_t StateTable::bytes_without(FollowedTopic topic) const {
  std::size_t bytes = 0;
  for (const auto& [id, one] : parts_) bytes += id.first == topic ? 0 : one.section.bytes();
  return bytes;
}

std::uint64_t StateTable::commits(bool counts_transactions) const {
  std::uint64_t count = 0;
  for (const auto& [id, one] : parts_)
    if (counts_transactions || id.first != FollowedTopic::transactions) count += one.section.commits();
  return count;
}

std::vector<CoordinatorRecord> StateTable::take_unsaved() {
  std::vector<CoordinatorRecord> records;
  std::size_t bytes = 0;
  for (const bool counts : {true, false}) {  // A section is removed after those that replace it are saved.
    for (auto& [id, one] : parts_) {
      if (one.position.has_value() != counts || (one.unsaved.bytes == 0 && one.position == one.saved_position))
        continue;
      const std::string prefix = std::string{kSectionRecord, static_cast<char>(id.first)} + big_endian_text(id.second);
      bytes += take_part(prefix, one, records);
      if (bytes >= kAtomicBytesMax) return records;
    }
  }
  return records;
}

bool StateTable::replay(ByteView key, std::optional<ByteView> value) {
  wire::Reader head(key);
  const bool is_section = head.read_int8() == kSectionRecord;
  const auto topic = static_cast<std::uint8_t>(head.read_int8());
  const std::int32_t partition = head.read_int32();
  const std::string_view entry_key = head.read_text(head.remaining());
  if (!head.ok() || !is_section || topic >= kFollowedTopics.size() || partition < kDescribed ||
      partition >= kPartitionsMax)
    return false;
  Part& one = part(static_cast<FollowedTopic>(topic), partition);
  wire::Reader body(value.value_or(ByteView()));
  if (entry_key.empty()) {
    one.position.reset();
    if (value)
      one.position = StatePosition{body.read_uint32(), body.read_int64(), body.read_int64(), body.read_int64()};
    one.saved_position = one.position;
    return body.ok();
  }
  std::optional<StateEntry> entry;
  if (value) {
    const std::int64_t order = body.read_int64();
    entry = StateEntry{std::string(body.read_text(body.remaining())), order};
  }
  if (!body.ok() || !EntryKey::parse(entry_key)) return false;
  one.section.set(std::string(entry_key), std::move(entry));
  one.unsaved = {};
  return true;
}

}  // namespace muir::server
