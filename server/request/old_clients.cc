#include "server/request/old_clients.h"

#include <algorithm>

#include "server/request/request_context.h"
#include "server/request/services.h"
#include "server/request/tenant_field.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/base/process_singleton.h"

namespace muir::server {

OldClients& OldClients::of_process() { return process_singleton<OldClients>(); }

bool OldClients::add(const std::string& tenant_id, const std::string& tenant, Use use, Instant now) {
  const std::lock_guard lock(mutex_);
  Group& group = groups_[tenant_id];
  group.tenant = tenant;
  ++group.requests[{use.api, use.version}];
  auto& uses = group.last_uses;
  if (const auto known = uses.find(use); known != uses.end()) {
    using std::chrono::floor, std::chrono::hours;
    return floor<hours>(std::exchange(known->second, now)) != floor<hours>(now);
  }
  const bool is_full = uses.size() >= (tenant.empty() ? kUsesOfClusterMax : kUsesOfTenantMax) || use_count_ >= kUsesMax;
  if (is_full && !uses.empty()) {
    uses.erase(std::ranges::min_element(uses, {}, [](const auto& entry) { return entry.second; }));
    --use_count_;
  }
  uses.emplace(std::move(use), now);
  ++use_count_;
  return true;
}

void OldClients::expire(Group& group, Instant now) {
  use_count_ -= std::erase_if(group.last_uses, [now](const auto& entry) { return entry.second + kLifetime < now; });
}

std::vector<OldClients::Group> OldClients::counts(Instant now) {
  const std::lock_guard lock(mutex_);
  for (auto& [id, group] : groups_) expire(group, now);
  std::erase_if(groups_, [](const auto& entry) { return entry.second.last_uses.empty(); });
  std::vector<Group> all;
  all.reserve(groups_.size());
  for (const auto& [id, group] : groups_) all.push_back({group.tenant, {}, group.requests});
  return all;
}

std::vector<OldClients::Group> OldClients::uses(const std::string* only_tenant_id, Instant now) {
  const std::lock_guard lock(mutex_);
  std::vector<Group> all;
  const auto [begin, end] =
      only_tenant_id != nullptr ? groups_.equal_range(*only_tenant_id) : std::pair(groups_.begin(), groups_.end());
  for (auto entry = begin; entry != end; ++entry) {
    expire(entry->second, now);
    all.push_back(entry->second);
  }
  return all;
}

// On a proxy it is a warning, because the cluster behind it may lose these versions.
void note_old_client(RequestContext& ctx, std::string_view api, std::int16_t version) {
  static thread_local LogRateLimiter limiter;
  const Session& session = ctx.session();
  const Tenant* const tenant = session.tenant;
  const Instant now = ctx.services().clock.now();
  const std::string client_id(ctx.client_id.substr(0, OldClients::kTextBytesMax));
  const bool is_news = OldClients::of_process().add(
      tenant != nullptr ? tenant->cluster_id() : "", tenant != nullptr ? tenant->name() : "",
      {client_id, session.principal.name.substr(0, OldClients::kTextBytesMax), session.client_host, api, version}, now);
  if (!is_news || !limiter.admits(now)) return;
  log_line(
      session.proxied != nullptr ? LogLevel::kWarn : LogLevel::kInfo,
      "Client uses an API version that Kafka 4.0 has removed",
      {field("api", api), field("version", version), field("client_id", client_id), field("client", session.client()),
       field("principal", session.principal.to_string()), field("listener", session.listener_name),
       tenant_field(session), field("not_logged_before", limiter.left_out())});
}

}  // namespace muir::server
