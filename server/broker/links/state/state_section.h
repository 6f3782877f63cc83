#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/broker/links/state/state_entry.h"
#include "wire/base/task.h"

namespace muir::server {

// The state that follows from one partition of an internal topic of the source, or from the descriptions that replace
// that topic.  It does no I/O; its tasks only yield to the event loop.
class StateSection {
 public:
  using Entries = std::map<std::string, StateEntry, std::less<>>;
  using Pending = std::set<std::pair<std::int64_t, std::string_view>>;  // The producer id of the batch, and the key.

  struct Range {
    Entries::const_iterator first, last;
    auto begin() const { return first; }
    auto end() const { return last; }
    bool empty() const { return first == last; }
  };

  // The keys that have changed since they were persisted.
  struct Unsaved {
    std::set<std::string> written, removed;
    std::size_t bytes = 0;  // An estimate.
  };

  // Adds each changed key to `unsaved`, unless that is null.  It outlives the section.
  explicit StateSection(FollowedTopic topic, Unsaved* unsaved = nullptr) : topic_(topic), unsaved_(unsaved) {}
  StateSection(const StateSection&) = delete;

  // These act as a coordinator does that loads the log.
  void apply(StateChange change);
  Task<void> end_transaction(std::int64_t batch_producer_id, bool is_commit);

  // Sets or removes one entry, and nothing else.
  void set(std::string key, std::optional<StateEntry> entry);

  // Makes this section equal to `newer`, which becomes empty.  Only differences count as changes.
  Task<void> replace_by(StateSection& newer);
  Task<void> clear();

  const Entries& entries() const { return entries_; }
  Range entries_of(std::string_view name) const;
  Range entries_of(std::string_view name, std::int16_t type) const;
  const Pending& pending() const { return pending_; }
  std::vector<std::string_view> names() const;

  // Returns the type of a group's newest record, as in ListGroups.
  std::string_view group_type(std::string_view name) const;
  // Returns a name that has an entry which cannot be read.
  std::optional<std::string_view> unreadable_name() const;

  bool has_share_partitions() const { return share_groups_ > 0; }
  std::size_t name_count() const { return name_count_; }
  std::size_t bytes() const { return bytes_; }
  std::uint64_t commits() const { return commits_; }  // Counts the changes of offsets and transactions.

 private:
  Range with_prefix(std::string prefix) const;
  void remove_pending(const EntryKey& offset, std::int64_t order_max);
  void update_share(const EntryKey& key, StateEntry update);
  void account(Entries::const_iterator entry, bool is_added);

  const FollowedTopic topic_;
  Unsaved* const unsaved_;
  Entries entries_;
  Pending pending_;
  std::set<std::string_view> unreadable_;  // Keys.
  std::size_t name_count_ = 0;
  std::ptrdiff_t share_groups_ = 0;  // Counts those that have the record of their partitions.
  std::size_t bytes_ = 0;
  std::uint64_t commits_ = 0;
};

}  // namespace muir::server
