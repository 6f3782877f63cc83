#pragma once

#include <string_view>
#include <vector>

#include "auth/acl/acl.h"
#include "server/config/files/config_error.h"

namespace muir::server {

// Limits the ACLs that one rule stands for.
inline constexpr std::size_t kAclsPerRuleMax = 10'000;

// Parses `allow|deny PRINCIPAL... to OPERATION... on RESOURCE... [from HOST...]`, and returns an ACL for each
// combination.
ConfigResult<std::vector<auth::Acl>> parse_acl_rule(std::string_view rule);

}  // namespace muir::server
