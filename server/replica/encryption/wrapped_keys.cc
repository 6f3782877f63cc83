#include "server/replica/encryption/wrapped_keys.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include <fmt/format.h>

#include "wire/codec/base64.h"
#include "wire/record/crc32c.h"

namespace muir::server {
namespace {

std::string line_of(const WrappedTenantKey& key) {
  const std::string fields = fmt::format("{} {} {}", key.wrapped_by, key.key_id, key.ciphertext);
  return fmt::format("{} {:08x}", fields, wire::crc32c(as_bytes(fields)));
}

storage::TenantKeyPtr unwrap_with(const storage::TenantKey& key, const WrappedTenantKey& earlier) {
  const auto bytes = wire::from_base64(earlier.ciphertext);
  storage::WrappedKey wrapped;
  if (!bytes || bytes->size() != wrapped.size()) return nullptr;
  std::ranges::copy(*bytes, wrapped.begin());
  return key.unwrap_tenant_key(wrapped);
}

}  // namespace

WrappedKeys parse_wrapped_keys(std::string_view text) {
  WrappedKeys keys;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    WrappedTenantKey key;
    std::istringstream(line) >> key.wrapped_by >> key.key_id >> key.ciphertext;
    if (line_of(key) == line) keys.insert(std::move(key));
  }
  return keys;
}

std::string format_wrapped_keys(const WrappedKeys& keys) {
  std::string text;
  for (const WrappedTenantKey& key : keys) text.append(line_of(key)).push_back('\n');
  return text;
}

std::vector<WrappedTenantKey> keys_wrapped_by(const WrappedKeys& keys, std::string_view wrapped_by) {
  const auto first = keys.lower_bound({std::string(wrapped_by), "", ""});
  return {first, std::find_if(first, keys.end(), [&](const auto& key) { return key.wrapped_by != wrapped_by; })};
}

WrappedKeys without_replaced_ciphertexts(WrappedKeys keys) {
  std::set<std::string> replaced;
  for (const WrappedTenantKey& key : keys)
    if (key.wrapped_by != WrappedTenantKey::kByTransit) replaced.insert(key.key_id);
  std::erase_if(keys, [&](const WrappedTenantKey& key) {
    return key.wrapped_by == WrappedTenantKey::kByTransit && replaced.contains(key.key_id);
  });
  return keys;
}

storage::TenantKeyPtr with_earlier_keys(const storage::TenantKey& key, const WrappedKeys& wrapped) {
  storage::TenantKey::ById found;
  for (std::vector<const storage::TenantKey*> pending{&key}; !pending.empty();) {
    const storage::TenantKey& later = *pending.back();
    pending.pop_back();
    for (const WrappedTenantKey& one : keys_wrapped_by(wrapped, later.id())) {
      const storage::TenantKeyPtr earlier = unwrap_with(later, one);
      if (earlier && earlier->id() != key.id() && found.emplace(earlier->id(), earlier).second)
        pending.push_back(earlier.get());
    }
  }
  return key.with_earlier(std::move(found));
}

storage::TenantKeyPtr chain_keys(const std::vector<storage::TenantKeyPtr>& keys, WrappedKeys& wrapped) {
  storage::TenantKeyPtr current = with_earlier_keys(*keys.back(), wrapped);
  for (const storage::TenantKeyPtr& key : keys) {
    if (current->includes(key->id())) continue;
    wrapped.insert({current->id(), key->id(), wire::to_base64(current->wrap_tenant_key(*key))});
    current = with_earlier_keys(*current, wrapped);
  }
  return current;
}

}  // namespace muir::server
