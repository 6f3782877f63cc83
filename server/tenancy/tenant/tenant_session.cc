#include "server/tenancy/tenant/tenant_session.h"

#include <algorithm>

namespace muir::server {

TenantSession::~TenantSession() {
  if (!counted_in_) return;
  --counted_in_->connections;
  counted_in_->note_change();
}

std::int64_t TenantSession::default_connections_max(bool owns_listener) const {
  if (listener == nullptr) return INT64_MAX;
  const std::int32_t in_listener = owns_listener ? INT32_MAX : listener->free_in_listener.load();
  return std::max(std::min(listener->free_in_process.load(), in_listener), 1) * kConnectionsPerFreeOne;
}

bool TenantSession::count_connection(const Tenant& of, bool owns_listener) {
  if (counted_in_) return true;
  const std::optional<std::int64_t> limit = of.settings().limits.on_this_broker(of.settings().limits.connections);
  if (++of.usage()->connections > limit.value_or(default_connections_max(owns_listener))) {
    --of.usage()->connections;
    return false;
  }
  counted_in_ = of.usage();
  counted_in_->note_change();
  return true;
}

TopicIdCipher& TenantSession::create_topic_ids() { return topic_ids_.emplace(tenant->derive_key("topic ids")); }

std::string_view TenantSession::keep_with_prefix(std::string_view name) {
  const std::string& prefix = tenant->prefix();
  std::size_t count = 0;
  for (const std::string& kept : kept_names_) {
    if (kept.size() == prefix.size() + name.size() && kept.ends_with(name)) return kept;
    ++count;
  }
  if (count == kKeptNamesMax || name.size() > kKeptNameBytesMax) return {};
  return kept_names_.emplace_front(prefix + std::string(name));
}

void TenantSession::add_fetch_session(std::int32_t id) {
  if (has_fetch_session(id)) return;
  if (fetch_sessions_.size() == kFetchSessionsMax) fetch_sessions_.erase(fetch_sessions_.begin());
  fetch_sessions_.push_back(id);
}

bool TenantSession::has_fetch_session(std::int32_t id) const {
  return std::ranges::find(fetch_sessions_, id) != fetch_sessions_.end();
}

}  // namespace muir::server
