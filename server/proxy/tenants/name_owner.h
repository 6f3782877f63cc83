#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// Decides what a proxy does with a tenant of its file, by the recorded owner of its name (ADR 139).  Pure.
namespace muir::server {

// One record of the topic muir.proxy.tenants.topic: server/broker/tenants/tenants-topic.md.
struct NameOwner {
  enum class State : std::uint8_t {
    active,
    kept,  // The first proxy that recorded it had state=deleted already, which did not delete data in earlier releases.
    deleting,
    deleted,
    unknown,  // Of a later release.
  };

  // Returns nothing unless the key is that of an owner.
  static std::optional<NameOwner> parse(std::string_view key, std::string_view value);
  std::string key() const;
  std::string value() const;

  std::string name;
  std::int64_t version = 0;  // The highest one counts, so that a late write cannot undo a later decision.
  std::string cluster_id;
  State state = State::unknown;
  bool enforces_acls = false;

  bool operator==(const NameOwner&) const = default;
};

// A tenant as the file of a proxy has it.
struct WantedTenant {
  std::string name;
  std::string cluster_id;
  std::string adopted_id;  // May be empty.
  bool is_deleted = false;
  std::optional<bool> enforces_acls;  // Nothing if it has neither super.users nor acls.enable.
  bool is_served = false;             // This process serves it already.
};

struct OwnerDecision {
  enum class Access : std::uint8_t { wait, serve, refuse };

  Access access = Access::wait;
  bool needs_inventory = false;  // It is to be decided again with `has_data`.
  bool removes_data = false;
  std::optional<NameOwner> record = {};  // To be written.
  std::string problem = {};              // For the operator.
};

// `owner` is null if the name has none.  `has_data` says whether the cluster has anything with the tenant's prefix.
OwnerDecision decide_by_owner(const WantedTenant& tenant, const NameOwner* owner, std::optional<bool> has_data);

}  // namespace muir::server
