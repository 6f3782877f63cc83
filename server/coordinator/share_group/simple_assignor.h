#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "wire/base/uuid.h"

namespace muir::server {

// Partitions by the ids of their topics.  No topic has an empty set.
using SharedPartitions = std::map<Uuid, std::set<std::int32_t>>;

struct ShareSubscriber {
  std::set<Uuid> topics;
  const SharedPartitions* current = nullptr;  // Null for a new member.
};

// The assignor `simple` of KIP-932.  Returns the partitions of each member, in the order of `members`.
//
// With M members and P partitions, every partition goes to ceil(M / P) members, and the members' counts of partitions
// differ by at most one.  Members keep their partitions where these rules allow it.  If the subscriptions differ, the
// rules apply to each topic and its subscribers.
std::vector<SharedPartitions> assign_simple(const std::vector<ShareSubscriber>& members,
                                            const SharedPartitions& assignable);

}  // namespace muir::server
