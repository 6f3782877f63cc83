#pragma once

#include <cstdint>
#include <string_view>

#include "wire/codec/table.h"

namespace muir::server {

inline constexpr std::string_view kHiddenClientHost = "/0.0.0.0";

// Replaces the host of each member of a group in a response.  It is the address of the proxy in the cluster's network,
// which a tenant must not see.
void hide_client_hosts(const wire::MessageTable& table, std::int16_t version, void* response);

}  // namespace muir::server
