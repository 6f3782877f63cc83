#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "server/coordinator/consumer_group/member.h"

namespace muir::server::consumer {

enum class Assignor {
  // Gives all members the same number of partitions, as far as their subscriptions allow, and moves few partitions.
  uniform,
  // Divides each topic into consecutive ranges, so that topics of the same size are assigned alike.
  range,
};

std::string_view name_of(Assignor assignor);
std::optional<Assignor> find_assignor(std::string_view name);

// A group as the assignors see it.  A member is its index, and `range` serves the members in that order.
struct AssignorInput {
  using MemberIndex = std::uint32_t;
  struct Topic {
    Uuid id;
    std::size_t partitions = 0;
    std::size_t subscribers = 0;  // An index in subscriber_lists.
  };

  std::vector<Topic> topics;                               // Sorted by id.
  std::vector<std::vector<MemberIndex>> subscriber_lists;  // They differ, and each is sorted and not empty.
  // The previous target of each member, or null.  Targets may overlap, and name partitions that do not exist.
  std::vector<const Partitions*> previous;
};

// Returns the partitions of each member.  Every partition goes to one subscriber of its topic.  The time is linear in
// members and partitions, except that `uniform` needs members times topics if the subscriptions differ.
std::vector<Partitions> assign(Assignor assignor, const AssignorInput& input);

}  // namespace muir::server::consumer
