#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

// The parts of membership that consumer, share and streams groups have in common.
namespace muir::server {

// The member epochs with which a heartbeat joins or leaves a group.
inline constexpr std::int32_t kJoinEpoch = 0;
inline constexpr std::int32_t kLeaveEpoch = -1;
inline constexpr std::int32_t kStaticLeaveEpoch = -2;  // A static member leaves, and its instance keeps the assignment.

// Finds the static members of a group by instance id (KIP-345).  While records are replayed, a member and its
// replacement may have the same instance id.
class StaticMembers {
 public:
  // Returns the member id, or null.  Of several, returns the one that was added first.
  const std::string* find(std::string_view instance_id) const {
    const auto [first, last] = member_ids_.equal_range(instance_id);
    return first == last ? nullptr : &first->second;
  }

  void add(std::string_view instance_id, std::string_view member_id) { member_ids_.emplace(instance_id, member_id); }

  void remove(std::string_view instance_id, std::string_view member_id) {
    const auto [first, last] = member_ids_.equal_range(instance_id);
    const auto found = std::find_if(first, last, [member_id](const auto& entry) { return entry.second == member_id; });
    if (found != last) member_ids_.erase(found);
  }

  bool operator==(const StaticMembers&) const = default;

 private:
  std::multimap<std::string, std::string, std::less<>> member_ids_;
};

}  // namespace muir::server
