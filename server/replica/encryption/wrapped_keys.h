#pragma once

#include <compare>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "storage/encryption/key_slot.h"

namespace muir::server {

// One key of a tenant, wrapped by a later key or by the transit engine.  It is no secret.
// Format: storage/encryption/encrypted-segment.md.
struct WrappedTenantKey {
  static constexpr std::string_view kByTransit = "transit";

  auto operator<=>(const WrappedTenantKey&) const = default;

  std::string wrapped_by;  // The id of a key, or kByTransit.
  std::string key_id;
  std::string ciphertext;
};
using WrappedKeys = std::set<WrappedTenantKey>;

// Returns the keys of the intact lines.
WrappedKeys parse_wrapped_keys(std::string_view text);
std::string format_wrapped_keys(const WrappedKeys& keys);

// Returns the keys that `wrapped_by` has wrapped directly.
std::vector<WrappedTenantKey> keys_wrapped_by(const WrappedKeys& keys, std::string_view wrapped_by);

// Leaves out the transit engine's ciphertext of each key that a later key wraps.
WrappedKeys without_replaced_ciphertexts(WrappedKeys keys);

// Returns `key` together with every earlier key that it unwraps, directly or through others.
storage::TenantKeyPtr with_earlier_keys(const storage::TenantKey& key, const WrappedKeys& wrapped);

// Adds to `wrapped` what the last of `keys` needs to unwrap all others.  Returns that key as with_earlier_keys() does.
storage::TenantKeyPtr chain_keys(const std::vector<storage::TenantKeyPtr>& keys, WrappedKeys& wrapped);

}  // namespace muir::server
