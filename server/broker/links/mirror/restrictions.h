#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <boost/describe.hpp>

#include "server/metadata/calls/link_error.h"
#include "wire/base/task.h"

namespace muir::server {

struct MirrorPass;

enum class RestrictionKind : std::uint8_t { acl, quota, tenant_record, topic_setting };
BOOST_DESCRIBE_ENUM(RestrictionKind, acl, quota, tenant_record, topic_setting)

// A change that a standby has copied, and with which an operator may have closed the primary.  A failover undoes the
// recent ones.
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

// Gives each item the value that it had before its first restriction.  The pass need not have begun.
Task<LinkResult<>> undo_restrictions(MirrorPass& pass, const Restrictions& restrictions);

}  // namespace muir::server
