#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/acl/operation.h"

namespace muir::server {

// The permissions that Keycloak has granted to one user on one cluster.
class KeycloakGrants {
 public:
  enum class Outcome : std::uint8_t {
    granted,
    not_granted,
    invalid,  // The search has reached a permission that it cannot evaluate.  The plug-in then denies despite any ACL.
  };

  // Parses a response to `response_mode=permissions`.  Returns nothing if it is not a JSON array.
  static std::optional<KeycloakGrants> parse(std::string_view body, std::string_view cluster);

  // Searches the permissions in their order.  No operation implies another.
  Outcome find(auth::Operation operation, const auth::Resource& resource) const;

  // Returns the beginning of the first resource name with a wrong form.  The permissions after it have no effect.
  const std::optional<std::string>& invalid_name() const { return invalid_name_; }

  std::size_t memory_bytes() const;
  bool operator==(const KeycloakGrants&) const = default;

 private:
  struct Grant {
    auth::ResourceType type{};
    std::string pattern;                     // A name, or a prefix followed by `*`.
    std::optional<std::int32_t> operations;  // As bits.  Nothing: all.

    bool operator==(const Grant&) const = default;
  };

  bool add(std::string_view name, std::optional<std::int32_t> operations, std::string_view cluster);

  std::vector<Grant> grants_;
  std::optional<std::string> invalid_name_;
};

}  // namespace muir::server
