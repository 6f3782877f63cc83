#pragma once

#include <string_view>

#include "auth/acl/acl.h"

// Finds names that cannot mean what they say.  Kafka's protocol accepts them, and Muir's commands do not.  Each
// function returns why, or an empty text.
namespace muir::server {

std::string_view flaw_of_name(std::string_view name);
std::string_view flaw_of_user(std::string_view name);
std::string_view flaw_of_scram_user(std::string_view name);

// With `is_literal`, the writer has said that a `*` is a letter of the name.
std::string_view flaw_of_principal(std::string_view principal, bool is_literal);

// For principals that are separated by semicolons, as in super.users.
std::string_view flaw_of_principals(std::string_view list);

inline constexpr std::string_view kNeverMatchesFinding = "never-matches";

std::string_view flaw_of_acl(const auth::Acl& acl);

}  // namespace muir::server
