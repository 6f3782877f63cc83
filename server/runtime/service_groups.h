#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "wire/base/check.h"

namespace muir::server {

// The slots of ServiceGroups.  Exactly one type names each of them as its `kServiceSlot`.
enum class ServiceSlot : std::uint8_t {
  tls,
  node,
  broker,
  tenants,
  telemetry,
  proxy,
  authorizer,
  http,
  current_authorizer,
  count
};

// Passes groups of services through code on lower floors, which does not know their types.  Access needs the complete
// type, so each user includes the group's header and the layer check sees the dependency.  Does not own the groups.
// A group is added before its first user starts, and may then be looked up on any thread.
class ServiceGroups {
 public:
  template <class... Groups>
  static ServiceGroups of(Groups&... groups) {
    ServiceGroups all;
    (all.add(groups), ...);
    return all;
  }

  template <class Group>
  void add(Group& group) {
    CHECK(!has<Group>());
    slots_[index_of<Group>()] = &group;
  }

  template <class Group>
  bool has() const {
    return slots_[index_of<Group>()] != nullptr;
  }

  // The group must have been added.
  template <class Group>
  Group& get() const {
    CHECK(has<Group>());
    return *static_cast<Group*>(slots_[index_of<Group>()]);
  }

 private:
  template <class Group>
  static constexpr std::size_t index_of() {
    return static_cast<std::size_t>(Group::kServiceSlot);
  }

  std::array<void*, static_cast<std::size_t>(ServiceSlot::count)> slots_{};
};

}  // namespace muir::server
