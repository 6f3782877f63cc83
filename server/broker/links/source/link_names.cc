#include "server/broker/links/source/link_names.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/context/link_context.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/metadata/links/link_configs.h"
#include "server/metadata/state/system_topics.h"
#include "server/tenancy/tenant/topic_id_cipher.h"

namespace muir::server {

bool is_never_copied(std::string_view topic) {
  // The brokers of other vendors write some of these all the time, which would stop every switch.
  constexpr std::string_view kBeginnings[] = {"__muir_",

                                              "__amazon_msk_canary",
                                              "__CruiseControlMetrics",
                                              "strimzi.cruisecontrol.metrics",
                                              "_confluent-metrics",
                                              "_confluent-telemetry-metrics",
                                              "_confluent-tier-state",
                                              "_confluent_balancer_",
                                              "_redpanda.audit_log"};
  return find_system_topic(topic) != nullptr ||
         std::ranges::any_of(kBeginnings, [topic](std::string_view one) { return topic.starts_with(one); });
}

LinkResult<std::shared_ptr<const Tenant>> find_link_tenant(LinkContext& context, const LinkSettings& settings) {
  const TenantStore* const store = context.tenants();
  if (store != nullptr && !store->is_loaded()) return LinkError{"The broker has not loaded the tenants yet."};
  if (settings.tenant.empty()) return TenantSet::TenantPtr();
  if (store == nullptr) return LinkError{"A link for a tenant needs muir.tenants.listeners on each broker.", true};
  const TenantTable::Entry* const entry = store->table().find(settings.tenant);
  if (entry == nullptr && !settings.source_tenant.empty()) return TenantSet::TenantPtr();
  if (entry != nullptr && entry->tenant && !entry->is_deleted()) return entry->tenant;
  return LinkError{fmt::format("The tenant {} does not exist in this cluster, or is being deleted.", settings.tenant),
                   true};
}

LinkResult<LinkNames> LinkNames::of(LinkContext& context, const LinkRecord& link) {
  const auto settings = LinkSettings::read(link.settings);
  if (!settings) return settings.error();
  const auto found = find_link_tenant(context, *settings);
  if (!found) return found.error();
  const Tenant* const tenant = found->get();
  if (tenant != nullptr && tenant->prefix() != link.prefix)
    return LinkError{fmt::format("The tenant {} is not the one for which the link was made.", tenant->name()), true};
  LinkNames names(link, *settings);
  if (tenant != nullptr && settings->source_tenant.empty())
    names.cipher_ = std::make_shared<TopicIdCipher>(tenant->derive_key("topic ids"));
  if (carries_tenants(link) && context.tenants() == nullptr)
    return LinkError{"A link of all tenants needs muir.tenants.listeners on each broker.", true};
  if (link.prefix.empty() && context.tenants() != nullptr && !carries_tenants(link))
    names.tenants_ = context.tenants()->table().last_set();
  return names;
}

LinkNames::LinkNames(const LinkRecord& link, const LinkSettings& settings, std::shared_ptr<TopicIdCipher> cipher)
    : prefix_(link.prefix),
      source_prefix_(link.source_prefix),
      topics_(settings.topics),
      groups_(settings.groups),
      transactional_ids_(settings.transactional_ids),
      cipher_(std::move(cipher)) {}

std::optional<std::string> LinkNames::renamed(std::string_view source) const {
  constexpr std::size_t kNameBytesMax = 32'767;  // The limit of a string in a record.
  if (!source.starts_with(source_prefix_) || (tenants_ && tenants_->owner_of(source)) || is_of_excluded_tenant(source))
    return std::nullopt;
  source.remove_prefix(source_prefix_.size());
  if (prefix_.size() + source.size() > kNameBytesMax) return std::nullopt;
  return prefix_ + std::string(source);
}

std::optional<std::string> LinkNames::topic(std::string_view source) const {
  auto stored = renamed(source);
  if (!stored || is_never_copied(source)) return std::nullopt;
  source.remove_prefix(source_prefix_.size());
  if (is_invalid_name(source) || !topics_.matches(source)) return std::nullopt;
  return stored;
}

std::optional<std::string> LinkNames::group(std::string_view source) const {
  auto stored = renamed(source);
  if (!stored || !groups_.matches(source.substr(source_prefix_.size()))) return std::nullopt;
  return stored;
}

std::optional<std::string> LinkNames::transactional_id(std::string_view source) const {
  auto stored = renamed(source);
  if (!stored || !transactional_ids_.matches(source.substr(source_prefix_.size()))) return std::nullopt;
  return stored;
}

// No prefix of a tenant begins with that of another.
bool LinkNames::is_of_excluded_tenant(std::string_view name) const {
  const auto after = excluded_.upper_bound(name);
  return after != excluded_.begin() && name.starts_with(*std::prev(after));
}

void LinkNames::exclude_own_tenants(const LinkContext& context, const LinkRecord& link) {
  if (!carries_tenants(link) || context.tenants() == nullptr) return;
  const MetadataImagePtr image = context.image();
  const ConfigMap& copied = mirrored_items(*image, link.name);
  for (const auto& [name, entry] : context.tenants()->table().entries())
    if (entry.tenant && !copied.contains(tenant_item(entry.tenant->prefix()))) exclude_tenant(entry.tenant->prefix());
}

Uuid LinkNames::topic_id(const Uuid& source) const { return cipher_ ? cipher_->to_stored(source) : source; }

std::string LinkNames::to_source(std::string_view stored) const {
  return source_prefix_ + std::string(stored.substr(std::min(prefix_.size(), stored.size())));
}

bool LinkNames::has_topic(std::string_view stored) const {
  return stored.starts_with(prefix_) && topic(to_source(stored));
}

bool LinkNames::has_group(std::string_view stored) const {
  return stored.starts_with(prefix_) && group(to_source(stored));
}

bool LinkNames::has_transactional_id(std::string_view stored) const {
  return stored.starts_with(prefix_) && transactional_id(to_source(stored));
}

}  // namespace muir::server
