#pragma once

#include <set>
#include <string>
#include <string_view>

#include "server/config/broker_config.h"
#include "server/metadata/image/metadata_image.h"

// A broker's registration marks its listeners for tenants, each by a feature that is never finalized.  A broker whose
// file lacks such a name would show all tenants to the clients of that listener, so it serves none there.  Pure.
namespace muir::server {

inline constexpr std::string_view kUnservedListener =
    "this listener is one of tenants in the cluster, but not in this broker's muir.tenants.listeners, so its clients "
    "are rejected. Add it there. To use it without tenants, rename it, or give that key an empty value on all brokers";

// Returns the features that a broker registers.  It repeats the marks of `stored` for the listeners that it does not
// serve, unless its file has an empty muir.tenants.listeners.
SupportedFeatures listener_marks(const MetadataImage& stored, const BrokerConfig& broker);

// Returns whether a broker has marked this listener, although `broker` would serve it without tenants.
bool is_unserved(const MetadataImage& cluster, const BrokerConfig& broker, const std::string& listener);
std::set<std::string> unserved_listeners(const MetadataImage& cluster, const BrokerConfig& broker);

}  // namespace muir::server
