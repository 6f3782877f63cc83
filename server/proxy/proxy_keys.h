#pragma once

#include <map>
#include <string>
#include <string_view>

#include "server/config/files/config_error.h"
#include "server/config/keys/key_values.h"

namespace muir::server {

// The keys of a proxy's file, sorted by the part that reads them.  docs/features/proxy.md explains each.
struct ProxyKeys {
  // Fails on an unknown key under `muir.proxy.`, and on a value that such a key does not allow.
  static ConfigResult<ProxyKeys> sort(const ConfigMap& file);

  ConfigMap of_broker;  // The keys that a broker also has, except the keys of tenants.
  ConfigMap access;     // `acl.*`, `scram.*` and `quota.*`, after `muir.proxy.`.
  ConfigMap general;    // The others after `muir.proxy.`.
  std::map<std::string, ConfigMap, std::less<>> of_listener;  // By its name in upper case.

  // Returns the keys that apply to a listener: its own over the general ones.
  ConfigMap for_listener(std::string_view name) const;
};

// Returns the value or the default of every key after `muir.proxy.`.  ProxyKeys::sort() has checked `keys`.
KeyValues proxy_values(const ConfigMap& keys);

// Returns whether a key after `muir.proxy.` or `muir.tenant.NAME.` is an access rule.
bool is_access_rule(std::string_view key);

// Returns whether a key of the file has an effect in a proxy.
bool is_used_by_proxy(std::string_view key);

// Returns the first key that differs between two files and is only read at the start, or an empty text.
std::string first_change_that_needs_restart(const ConfigMap& before, const ConfigMap& after);

}  // namespace muir::server
