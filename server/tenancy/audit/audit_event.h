#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "auth/acl/principal.h"

namespace muir::server {

class Tenant;

// The client that has requested a change, or has read records.
struct AuditActor {
  const auth::Principal& principal;
  std::string_view host;
  std::string_view listener;
  std::string_view client_id;
  const Tenant* tenant = nullptr;  // Null for the operator's clients.
  bool is_delegated = false;       // It is a tenant's user in the console.
};

// A request to change one resource, with its outcome.  No text is a secret.
struct AuditChange {
  // Each class but the first has a limit of lines per second, for each tenant and for the operator.
  enum class Class : std::uint8_t {
    made,     // The limits of tenants on their changes also limit these lines.
    limited,  // The outcome is not known, or clients can cause any number of such changes.
    refused,
  };

  std::string_view request;  // For example DELETE_TOPICS.
  std::string_view type;     // For example Topic.
  std::string_view name;     // Without the prefix of `owner`.
  std::string_view details;  // May be empty.
  std::string_view outcome;
  const Tenant* owner = nullptr;  // The tenant that has the resource, or null.
  Class line_class = Class::made;
  bool is_routine = false;  // Applications repeat it, so equal lines are written once in a period.
};

// The readers of a line.  A tenant learns nothing of the operator's listeners and addresses.
enum class AuditReader : std::uint8_t { the_operator, the_tenant };

// Both return one line without its time and level.  No text of a client can end it or add a field.
std::string change_line(const AuditActor& actor, const AuditChange& change, AuditReader reader);
std::string read_line(const AuditActor& actor, const Tenant& owner, std::string_view topic, AuditReader reader);

}  // namespace muir::server
