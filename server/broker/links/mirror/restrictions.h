#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "server/metadata/calls/link_error.h"
#include "server/metadata/links/link_messages.h"
#include "wire/base/task.h"

namespace muir::server {

class LinkContext;
struct LinkRecord;

enum class RestrictionKind : std::uint8_t { acl, quota, tenant_record, topic_setting };
BOOST_DESCRIBE_ENUM(RestrictionKind, acl, quota, tenant_record, topic_setting)

// A change that a link has copied, and with which an operator may have closed the primary.  It may as well have been
// meant to last, so a failover keeps it, and reports the recent ones.
struct Restriction {
  RestrictionKind kind = RestrictionKind::acl;
  std::vector<std::string> key;
  std::optional<std::string> before;  // Missing if the item was created.
  std::string text;                   // Names the change for the operator.
  std::int64_t time_ms = 0;
};
BOOST_DESCRIBE_STRUCT(Restriction, (), (kind, key, before, text, time_ms))

using Restrictions = std::vector<Restriction>;  // The oldest is first.
using RestrictionStore = std::function<Task<LinkResult<>>(Restrictions)>;

// Returns whether max.message.bytes or min.insync.replicas of a topic has become stricter.  Both can make it reject
// all records.
bool restricts_writes(const std::string& key, const std::optional<std::string>& before,
                      const std::optional<std::string>& now);

// Returns whether the change of a tenant's setting is a suspension, a lower limit, or a new list of networks.
bool restricts_tenant(std::string_view key, const std::optional<std::string>& before,
                      const std::optional<std::string>& now);

// Returns one entry for each item that has not got its former value again, the newest first.  Its command gives it the
// value that it had before its first restriction.
std::vector<KeptRestriction> restrictions_in_force(LinkContext& context, const LinkRecord& link,
                                                   const Restrictions& restrictions);

}  // namespace muir::server
