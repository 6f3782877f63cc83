#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "server/coordinator/group/committed_offsets.h"
#include "server/coordinator/machine/effects.h"
#include "wire/base/clock.h"

namespace muir::server {

// Recognizes the committed offsets of deleted topics, and writes their tombstones.  Such an offset is stale: no client
// gets it, also while the log refuses its tombstone and a new topic has the name.  Owner: GroupMachine.
class DeletedTopics {
 public:
  // Returns the id of the topic that has this name in the newest metadata, or zero.
  using TopicIdOf = std::function<Uuid(std::string_view)>;

  // Tells whether an offset that is stored under one topic name is stale.
  struct IsStale {
    std::optional<Uuid> current_id;  // Nullopt if the metadata is unknown.
    Offset deleted_at;               // Offsets without a topic id are stale if their record is before this one.

    bool operator()(const CommittedOffset& offset) const;
  };

  // Without this call, no offset with a topic id is stale.
  void follow(TopicIdOf topic_id_of) { topic_id_of_ = std::move(topic_id_of); }

  // While a deletion can be undone, its offsets are stored under this name, which clients do not see.
  static std::string kept_name(const Uuid& topic_id) { return "__muir_deleted." + topic_id.to_string(); }
  // Returns the name under which a stale offset belongs, or an empty one if its topic is gone for good.  Adds the topic
  // id if the offset has none.  May be empty.
  std::function<std::string(std::string_view topic, CommittedOffset& offset)> place_of;
  // Returns the name under which a topic was deleted, or an empty one.  It is set together with `place_of`.
  std::function<std::string(const Uuid& topic_id)> former_name_of;
  // Copies the stored offset to its place if it is stale, before it is overwritten or removed.
  void save(const CommittedOffsets& offsets, std::string_view group, std::string_view topic, std::int32_t partition,
            Effects& effects) const;
  // Returns the offset of a topic that has returned, if it is not back in its place yet.
  struct Kept {
    const CommittedOffset* offset = nullptr;
    bool is_pending = false;
  };
  Kept find_kept(const CommittedOffsets& offsets, std::string_view group, const IsStale& topic,
                 std::int32_t partition) const;

  // Notes that the topic with this name was deleted.  Called before any commit for another topic of that name.
  void add(std::string_view name, Instant now);
  // Adds the topics that were deleted before `offsets` were loaded.
  void loaded(const CommittedOffsets& offsets, Instant now);

  // Returns whether offsets may be committed for the topic.  If so, the next one is at `log_end` or later.
  bool admit_commit(std::string_view name, const Uuid& id, Offset log_end);
  IsStale test_of(std::string_view name) const;

  std::optional<Instant> next_deadline() const { return next_removal_; }
  // Adds the tombstones of the stale offsets of some groups.  It is due again until none is left.
  void remove_stale(const CommittedOffsets& offsets, Instant now, Effects& effects);

 private:
  void end_step(const std::optional<std::string>& next_group, Instant now);

  TopicIdOf topic_id_of_;
  std::map<std::string, Offset, std::less<>> deleted_at_;  // The names that may have stale offsets.
  std::optional<Instant> next_removal_;
  // A pass visits all groups in steps.  The next step begins when the records of the last are stored.
  std::string first_group_;
  std::set<std::string> finished_;  // No stale offsets of these names are left before `first_group_`.
  std::uint64_t steps_ = 0;
};

}  // namespace muir::server
