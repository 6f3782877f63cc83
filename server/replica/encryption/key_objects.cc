#include "server/replica/encryption/key_objects.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/replica/encryption/key_files.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "wire/base/uuid.h"

namespace muir::server {
namespace {

constexpr std::size_t kKeyObjectsBytesMax = 16 << 20;  // For all objects of a tenant.
constexpr std::size_t kKeyObjectsMax = 4 * KeyFiles::kKeysMax;

}  // namespace

KeyObjects::KeyObjects(const KeyBucket& bucket, const std::string& tenant)
    : store_(*bucket.objects),
      prefix_(fmt::format("{}muir-keys/{}/", bucket.key_prefix, tenant)),
      segment_prefix_(bucket.key_prefix + tenant_prefix(tenant, true)) {}

WrappedKeys KeyObjects::keys() const {
  WrappedKeys all;
  for (const auto& [name, some] : by_object_) all.insert(some.begin(), some.end());
  return all;
}

storage::StoreResult<> KeyObjects::load() {
  std::set<std::string> names;
  std::uint64_t bytes = 0;
  auto listed = store_.list(prefix_, [&](const storage::ObjectInfo& object) {
    if (names.size() <= kKeyObjectsMax) names.insert(object.name);
    bytes += object.size_bytes;
  });
  if (!listed) return listed;
  if (names.size() > kKeyObjectsMax || bytes > kKeyObjectsBytesMax) {
    return storage::StoreError{
        storage::StoreError::Kind::damaged,
        fmt::format("{} has more than {} objects or {} bytes", prefix_, kKeyObjectsMax, kKeyObjectsBytesMax)};
  }
  std::erase_if(by_object_, [&](const auto& object) { return !names.contains(object.first); });
  for (const std::string& name : names) {
    if (by_object_.contains(name)) continue;
    const auto content = store_.get(name, kKeyObjectsBytesMax);
    if (!content) return content.error();
    by_object_.emplace(name, parse_wrapped_keys(as_text(*content)));
  }
  return {};
}

storage::StoreResult<> KeyObjects::add(const WrappedKeys& wanted) {
  const WrappedKeys stored = keys();
  WrappedKeys missing;
  std::ranges::set_difference(wanted, stored, std::inserter(missing, missing.end()));
  if (missing.empty()) return {};
  const std::string name = prefix_ + Uuid::random().to_string();
  const std::string text = format_wrapped_keys(missing);
  ByteView rest = as_bytes(text);
  const auto written =
      store_.put(name, [&]() -> storage::StoreResult<ByteView> { return std::exchange(rest, ByteView()); });
  if (!written) return written.error();
  by_object_.emplace(name, std::move(missing));
  return {};
}

storage::StoreResult<bool> KeyObjects::remove_if_unused() {
  if (by_object_.empty()) return true;
  bool has_segment = false;
  const auto listed = store_.list(segment_prefix_, [&](const storage::ObjectInfo&) { has_segment = true; });
  if (!listed) return listed.error();
  if (has_segment) return false;
  while (!by_object_.empty()) {
    const auto removed = store_.remove(by_object_.extract(by_object_.begin()).key());
    if (!removed) return removed.error();
  }
  return true;
}

}  // namespace muir::server
