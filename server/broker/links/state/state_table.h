#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/broker/links/state/state_section.h"
#include "server/coordinator/machine/effects.h"

namespace muir::server {

// The point up to which a section has the source's state.
struct StatePosition {
  std::uint32_t scope = 0;  // A hash of the link's filters.  With another one, or zero, the partition is read again.
  std::int64_t next_offset = 0;
  std::int64_t last_batch = 0;    // Identifies the batch before that offset.
  std::int64_t described_ms = 0;  // The time of descriptions, which have no timestamps themselves.

  bool operator==(const StatePosition&) const = default;
};

// The groups and transactions of a link, and their records in its topic (server/broker/links/formats.md).  Pure.
class StateTable {
 public:
  static constexpr std::int32_t kDescribed = -1;  // The partition of descriptions.  They hide all other sections.
  static constexpr std::int32_t kPartitionsMax = 2'000;
  // A section with fewer unsaved bytes is saved in one batch.
  static constexpr std::size_t kAtomicBytesMax = 1 << 20;

  struct Part {
    explicit Part(FollowedTopic topic) : section(topic, &unsaved) {}

    StateSection::Unsaved unsaved;
    StateSection section;
    std::optional<StatePosition> position;  // Without it the section does not count.
    std::optional<StatePosition> saved_position;
  };

  // Creates the part if necessary.  It lives as long as the table.
  Part& part(FollowedTopic topic, std::int32_t partition);

  // Removes the sections of a topic that are not in this range of partitions.
  Task<void> keep_only(FollowedTopic topic, std::int32_t begin, std::int32_t end);

  // Returns the sections that count.
  std::vector<const StateSection*> sections(FollowedTopic topic) const;
  // Returns nothing unless the state of the topic comes from descriptions.
  std::optional<std::int64_t> described_ms(FollowedTopic topic) const;

  std::size_t bytes_without(FollowedTopic topic) const;
  std::uint64_t commits(bool counts_transactions = true) const;

  // Returns the next batch for the link's topic, or no records if everything is saved.
  std::vector<CoordinatorRecord> take_unsaved();
  // Applies a record of that topic.  Returns false if it has another format.
  bool replay(ByteView key, std::optional<ByteView> value);

 private:
  using PartId = std::pair<FollowedTopic, std::int32_t>;

  std::map<PartId, Part> parts_;
};

}  // namespace muir::server
