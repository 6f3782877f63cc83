#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "wire/base/bytes.h"

// The entries of the table of a link's groups and transactions: server/broker/links/formats.md.
namespace muir::server {

enum class FollowedTopic : std::uint8_t { groups, shares, transactions };
// The order of reading.  The transaction of a pending offset is thus never older than that offset.
inline constexpr std::array kFollowedTopics{FollowedTopic::groups, FollowedTopic::shares, FollowedTopic::transactions};

std::string topic_name_of(FollowedTopic topic);

struct StateEntry {
  std::string value;       // Empty if the source's record cannot be read.
  std::int64_t order = 0;  // The timestamp of that record.  For a pending offset, its offset in the source's log.

  bool operator==(const StateEntry&) const = default;
};

// The effect of one record of the source.
struct StateChange {
  std::string key;
  std::optional<StateEntry> entry;  // Nothing removes the key.
};

// Returns an estimate of the memory of an entry.
std::size_t entry_bytes(std::string_view key, std::string_view value);

// The parts of an entry's key.  They are those of the key of a coordinator's record, but the name comes first, so that
// the entries of a group are adjacent.
struct EntryKey {
  static constexpr std::int16_t kOffset = 1;
  static constexpr std::int16_t kOtherOffset = 0x7ffd;  // The rest is that of an offset in a topic that is not copied.
  static constexpr std::int16_t kRejoiningMember = 0x7ffe;  // The rest is its id; the value has its host and client id.
  static constexpr std::int16_t kPendingOffset = 0x7fff;  // The rest is that of an offset, and the batch's producer id.

  // These return views of their argument.  of() needs a valid key.
  static std::optional<EntryKey> parse(std::string_view key);
  static EntryKey of(std::string_view key) { return *parse(key); }
  static EntryKey of_record(ByteView valid_key);

  std::string text() const;
  std::string name_prefix() const;
  OwnedBytes record_key() const;

  // These are for a pending offset.
  std::int64_t batch_producer_id() const;
  EntryKey committed() const;

  std::optional<std::string_view> name;  // Nothing for the pending offsets that the link does not copy.
  std::int16_t type = 0;
  std::string_view rest;
};

// The value of a pending offset.
struct PendingValue {
  static PendingValue of(std::string_view value);
  std::string text() const;

  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::string_view offset;  // Empty if it is not copied.
};

template <class Int>
std::string big_endian_text(Int value) {
  std::array<std::byte, sizeof(Int)> bytes{};
  store_big_endian(bytes.data(), value);
  return std::string(as_text(bytes));
}

inline OwnedBytes owned_bytes_of(std::string_view text) {
  const ByteView bytes = as_bytes(text);
  return {bytes.begin(), bytes.end()};
}

}  // namespace muir::server
