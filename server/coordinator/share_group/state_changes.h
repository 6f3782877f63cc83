#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/machine/effects.h"
#include "server/coordinator/share_group/share_commands.h"
#include "server/metadata/image/metadata_image.h"

namespace muir::server {

// The initializations and deletions that share groups have requested from the share coordinators.  A group records a
// change before it begins and after it has succeeded, so it knows of every state that may exist.  While a change of a
// topic runs, heartbeats begin no other, which could overwrite it.  Owner: ShareGroups.
class StateChanges {
 public:
  // A group, and the time and effects of the current command.
  struct Context {
    std::string_view group_id;
    const ShareGroup& group;
    const MetadataImage& image;
    Instant now;
    Effects& effects;
  };

  // A change whose end is not reported counts as failed after `retry_interval`.
  explicit StateChanges(std::chrono::milliseconds retry_interval) : retry_interval_(retry_interval) {}

  // Returns whether initialize_missing() would replace a change that may still arrive.  It then needs a new state
  // epoch, which fences that change.
  bool has_overdue_change(std::string_view group_id, const SharedPartitions& missing, Instant now) const;

  // Each begins a change, and returns the commands for the share coordinators.
  std::vector<ShareStateCommand> initialize_missing(const Context& context, const SharedPartitions& missing,
                                                    std::int32_t state_epoch);
  std::vector<ShareStateCommand> initialize(const Context& context, const ShareStartOffsets& offsets,
                                            std::int32_t state_epoch);
  std::vector<ShareStateCommand> remove(const Context& context, const std::set<Uuid>& topics);

  // Records the results of the commands of one change, unless it was replaced: its successor could still discard what
  // members would consume.
  void end(std::string_view group_id, const ShareGroup& group, const std::vector<ShareStateCommand>& commands,
           Effects& effects);

  // Assumes that the previous coordinator still runs the changes that the group has recorded.
  void loaded(std::string_view group_id, const ShareGroup& group, Instant now);
  void forget(const std::string& group_id);

 private:
  void begin(const Context& context, const StateTopics& recorded, std::set<Uuid> topics);
  void cancel(const std::string& group_id, const Uuid& topic);
  void release(std::string_view group_id, const Uuid& topic);
  std::optional<Instant> running_until(std::string_view group_id, const Uuid& topic) const;
  bool is_replaced(const ShareStateCommand& command) const;

  const std::chrono::milliseconds retry_interval_;
  std::map<std::string, std::map<Uuid, Instant>, std::less<>> running_until_;  // By group id and topic id.
  std::map<std::string, std::map<Uuid, std::int32_t>> replaced_below_;         // State epochs, by the same keys.
};

}  // namespace muir::server
