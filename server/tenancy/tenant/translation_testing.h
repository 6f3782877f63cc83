#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/tenancy/tenant/tenant.h"
#include "wire/codec/any_message.h"

namespace muir::server {

// The stored ids of the nodes that the tenants of tests know as 1 and 2.
inline constexpr std::int32_t kFirstNodeId = 1'234'567'891;
inline constexpr std::int32_t kSecondNodeId = 7;

// Returns a tenant with these settings, and with a fixed secret unless they have one.
std::shared_ptr<const Tenant> make_tenant(std::string_view name, ConfigMap settings = {});

// Translates a request or a response for the tenant `a`, whose prefix is `a__`.  Returns a line for each name, pattern,
// node id, cluster id or rack that has passed although it is not the tenant's.  Afterwards `message` may only be
// destroyed.
std::vector<std::string> foreign_values_after_translation(wire::AnyMessage& message, std::int16_t version);

}  // namespace muir::server
