#include "server/proxy/access/new_topics.h"

#include <algorithm>

#include "server/proxy/access/upstream_lookup.h"
#include "server/request/services.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/topic_rules.h"
#include "wire/schema/create_topics_request.h"

namespace muir::server {

using wire::ErrorCode;

bool NewTopics::has_limits() const {
  const Tenant* const tenant = ctx_.session().tenant;
  return tenant != nullptr && (tenant->settings().limits.topics || tenant->settings().limits.partitions);
}

bool NewTopics::has_policy() const {
  if (ctx_.session().tenant == nullptr) return false;
  const TenantSettings& settings = ctx_.session().tenant->settings();
  return has_limits() || settings.num_partitions || settings.default_replication_factor ||
         !settings.topic_defaults.empty() || !settings.auto_create_topics_enable || settings.topic_policy ||
         settings.limits.mutations_per_second;
}

Task<void> NewTopics::add_defaults(wire::CreateTopicsRequest& request) {
  if (ctx_.session().tenant == nullptr) co_return;
  const TenantSettings& settings = ctx_.session().tenant->settings();
  co_await rules_.apply(request);
  if (!settings.limits.partitions) co_return;
  std::optional<std::int32_t> brokers_default;
  for (auto& topic : request.topics) {
    if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
    if (topic.num_partitions != kUseDefault || !topic.assignments.empty()) continue;
    if (!brokers_default) {
      const CreationDefaults defaults = co_await look_up_creation_defaults(services_);
      brokers_default = defaults.num_partitions;
    }
    const std::int64_t limit = std::max<std::int64_t>(*settings.limits.partitions, 1);
    topic.num_partitions = static_cast<std::int32_t>(std::min<std::int64_t>(*brokers_default, limit));
  }
}

Task<void> NewTopics::reserve(std::vector<WantedTopic> topics) {
  if (!has_limits() || topics.empty()) co_return;
  std::map<std::string_view, std::size_t> places;
  std::vector<WantedTopic> wanted;
  for (const WantedTopic& topic : topics) {
    if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
    if (rules_.denial_of(topic.name)) continue;
    const auto [place, is_first] = places.emplace(topic.name, wanted.size());
    if (is_first) wanted.push_back({topic.name, 1});
    wanted[place->second].partitions = std::max(wanted[place->second].partitions, topic.partitions);
  }
  const Tenant& tenant = *ctx_.session().tenant;
  auto existing = co_await look_up_all_topics(services_, tenant.prefix());
  if (!existing) {
    for (const WantedTopic& topic : wanted)
      denials_[topic.name] = {ErrorCode::REQUEST_TIMED_OUT, "Failed to count the topics of this cluster."};
    co_return;
  }
  existing_ = std::move(*existing);
  services_.cluster_memory().reservations().reserve(tenant.prefix(), tenant.settings().limits, existing_, wanted,
                                                    ctx_.services().clock.now());
  for (WantedTopic& topic : wanted) {
    if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
    if (topic.refusal.empty()) {
      reserved_.emplace(topic.name, topic);
    } else {
      denials_[topic.name] = {ErrorCode::POLICY_VIOLATION, ctx_.keep(std::move(topic.refusal))};
    }
  }
}

ApiErrorView NewTopics::denial_of(std::string_view topic) const {
  const auto found = denials_.find(topic);
  return found == denials_.end() ? rules_.denial_of(topic) : found->second;
}

void NewTopics::settle(std::string_view topic, ErrorCode error) {
  if (error == ErrorCode::NONE || error == ErrorCode::REQUEST_TIMED_OUT) return;
  if (const auto entry = reserved_.extract(topic)) services_.cluster_memory().reservations().release(entry.mapped());
}

void NewTopics::release_all() {
  for (const auto& [name, topic] : reserved_) services_.cluster_memory().reservations().release(topic);
  reserved_.clear();
}

std::vector<WantedTopic> wanted_topics(const wire::CreateTopicsRequest& request) {
  std::vector<WantedTopic> wanted;
  wanted.reserve(request.topics.size());
  for (const auto& topic : request.topics)
    wanted.push_back({topic.name, std::max<std::int64_t>(topic.num_partitions, std::ssize(topic.assignments))});
  return wanted;
}

}  // namespace muir::server
