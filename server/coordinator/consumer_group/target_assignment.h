#pragma once

#include <string_view>
#include <vector>

#include "server/coordinator/consumer_group/assignors.h"
#include "server/coordinator/consumer_group/consumer_group.h"

namespace muir::server::consumer {

// A member as a command sees it, which may differ from the member in the group.
struct MemberView {
  std::string_view id;
  const MemberMetadata* metadata = nullptr;
  const Partitions* target = nullptr;  // Null if the member has none yet.

  static MemberView of(const ConsumerGroup::Entry& member) {
    return {member.first, &member.second.metadata, member.second.target ? &*member.second.target : nullptr};
  }
};

// Returns the members of a group by id, with `member` in place of `replaced`.  `replaced` is null for a new member.
std::vector<MemberView> members_with(const ConsumerGroup& group, const ConsumerGroup::Entry* replaced,
                                     const MemberView& member);

// Returns the new target of each member.  First moves the static members to the front, sorted by their instance ids, so
// that their ranges do not depend on their member ids.  `group` provides the topics of regular expressions.
std::vector<Partitions> compute_targets(Assignor assignor, std::vector<MemberView>& members, const ConsumerGroup& group,
                                        const MetadataImage& image);

}  // namespace muir::server::consumer
