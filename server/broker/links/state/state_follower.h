#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/state/linked_state.h"
#include "wire/base/clock.h"
#include "wire/base/task_group.h"

namespace muir::server {

class Sleep;
class StateReader;
class StateStore;

// Follows the groups and transactions of a link's source into a table, and keeps that in the link's topic.  It serves
// one leader epoch of that topic.  Calls may overlap: follow(), freeze(), catch_up() and stop() each end the reading
// that is in progress, without waiting for the source. Owner: the link's driver, on the first shard.  It calls load()
// first and close() last.
class StateFollower {
 public:
  StateFollower(LinkContext& context, const std::string& link);
  StateFollower(const StateFollower&) = delete;
  ~StateFollower();

  // Reads the table from the topic.  Needs no source.
  Task<LinkResult<>> load();

  // Follows the source in the background.
  void follow(LinkRecord link);

  // Stops following.  On success the table equals what is committed in the topic.
  Task<LinkResult<>> freeze();

  // Reads up to the source's present ends, persists the table, and leaves it frozen.  Returns whether offsets or
  // transactions have changed, or are about to.  If there are `ids`, other transactions do not count.
  Task<LinkResult<bool>> catch_up(LinkRecord link, const std::optional<std::set<std::string>>& ids);

  // Replaces a document of any size, atomically.  After a failure that may still happen.
  Task<LinkResult<>> save(std::string name, std::string text);
  std::optional<std::string> document(const std::string& name) const;

  void stop();
  Task<void> close();

  const LinkedState& state() const { return state_; }
  const std::string& problem() const { return problem_; }  // The error of the last pass, or an empty text.
  // Returns the time since the last complete pass began, or -1 if there was none with the current filters.
  std::int64_t lag_ms() const;

 private:
  Task<void> follow_in(std::uint64_t turn, LinkRecord link);
  Task<LinkResult<>> read(std::uint64_t turn, const LinkRecord& link, bool is_final);
  std::uint64_t interrupt();

  // One task at a time uses the store.  unlock() resumes the next one, which may destroy this object.
  Task<void> lock();
  void unlock();

  LinkContext& context_;
  const std::unique_ptr<StateStore> store_;
  const LinkedState state_;
  std::unique_ptr<StateReader> reader_;
  TaskGroup following_;
  std::uint64_t turn_ = 0;  // Each interruption begins a new one.
  Sleep* pause_ = nullptr;
  std::deque<Completion<bool>*> waiting_;
  bool is_locked_ = false;
  bool is_reading_ = false;
  bool is_stopped_ = false;
  std::string problem_;
  std::uint32_t scope_ = 0;
  std::optional<Instant> complete_at_;
};

}  // namespace muir::server
