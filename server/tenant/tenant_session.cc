#include "server/tenant/tenant_session.h"

#include <algorithm>

namespace muir::server {

TenantSession::~TenantSession() {
  if (counted_in_) --counted_in_->connections;
}

bool TenantSession::count_connection(const Tenant& of) {
  if (counted_in_) return true;
  const std::optional<std::int64_t>& limit = of.settings().limits.connections;
  if (++of.usage()->connections > limit.value_or(INT64_MAX)) {
    --of.usage()->connections;
    return false;
  }
  counted_in_ = of.usage();
  return true;
}

TopicIdCipher& TenantSession::topic_ids() {
  if (!topic_ids_) topic_ids_.emplace(tenant->derive_key("topic ids"));
  return *topic_ids_;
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
