#include "server/broker/links/mirror/link_scope.h"

#include <fmt/format.h>

#include "server/broker/links/mirror/moving_tenant.h"
#include "server/broker/links/mirror/source_settings.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/config/tenant_resource.h"
#include "server/metadata/state/internal_topics.h"

namespace muir::server {
namespace {

// Filters can only be compared by the topics that exist.  A later topic belongs to the link that copies it first.
bool have_common_topics(const MetadataImage& image, const SourceLayout& source, const LinkRecord& link,
                        const LinkSettings& settings, const LinkRecord& other) {
  const auto its_settings = LinkSettings::read(other.settings);
  if (!its_settings || its_settings->topics.matches_all() || settings.topics.matches_all()) return true;
  const LinkNames ours(link, settings);
  const LinkNames its(other, *its_settings);
  for (const auto& [name, topic] : source.topics)
    if (const auto stored = ours.topic(name); stored && its.has_topic(*stored)) return true;
  for (const TopicCopy& copy : copies_of(image, other.name))
    if (const auto stored = its.topic(copy.source_topic); stored && ours.has_topic(*stored)) return true;
  return false;
}

LinkResult<> check_overlap(const MetadataImage& image, const SourceLayout& source, const LinkRecord& link,
                           const LinkSettings& settings) {
  for (const LinkRecord& other : all_links(image)) {
    if (!is_unfinished(other) || other.name == link.name) continue;
    const bool shares_tenant =
        other.source_cluster_id == link.source_cluster_id && ((carries_tenants(link) && !other.source_prefix.empty()) ||
                                                              (carries_tenants(other) && !link.source_prefix.empty()));
    if (!shares_tenant && (other.prefix != link.prefix || !have_common_topics(image, source, link, settings, other)))
      continue;
    return LinkError{fmt::format("The link overlaps the link {}. Give them different tenants or topics.", other.name),
                     true};
  }
  return {};
}

Task<LinkResult<>> prepare_move(LinkContext& context, SourceCluster& source, LinkRecord& link,
                                const LinkSettings& settings, bool is_dry) {
  MovingTenant tenant(settings.tenant);
  auto done = co_await tenant.read(source);
  if (!done) co_return done;
  auto prefix = co_await tenant.create(context, true);
  if (!prefix) co_return prefix.error();
  link.prefix = link.source_prefix = *prefix;
  done = check_overlap(*context.image(), source.layout(), link, settings);
  if (done && !is_dry) prefix = co_await tenant.create(context, false);
  if (!prefix) co_return prefix.error();
  co_return done;
}

}  // namespace

Task<LinkResult<>> check_no_source_tenants(SourceCluster& source) {
  if (source.layout().topic(kTenantsTopic.name) == nullptr) co_return LinkResult<>();
  const std::vector<std::string> all(1);
  const auto described = co_await describe_at_source(source, kTenantResourceType, all);
  if (!described) co_return described.error();
  const SourceSettings& tenants = described->begin()->second;
  if (tenants.error == wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
    co_return LinkError{"The source may have tenants. Allow DescribeConfigs on the cluster to the link.", true};
  if (tenants.error == wire::ErrorCode::REQUEST_TIMED_OUT) co_return LinkError{"The source cannot list its tenants."};
  if (tenants.own.empty() && tenants.inherited.empty()) co_return LinkResult<>();
  co_return LinkError{
      "The source has tenants, so it cannot be copied as a whole. Use --all-tenants, or link each one by "
      "--move-tenant.",
      true};
}

Task<LinkResult<>> prepare_scope(LinkContext& context, SourceCluster& source, LinkRecord& link, bool is_dry) {
  const auto settings = LinkSettings::read(link.settings);
  if (!settings) co_return settings.error();
  if (!settings->tenant.empty() && context.tenants() != nullptr) {
    const auto caught_up = co_await context.tenants()->read_to_end();
    if (!caught_up) co_return LinkError{"Timed out while reading the tenants."};
  }
  const auto tenant = find_link_tenant(context, *settings);
  if (!tenant) co_return tenant.error();
  auto done = co_await source.refresh();
  if (!done) co_return done;
  link.source_cluster_id = source.cluster_id();
  if (source.cluster_id() == context.cluster_id() || (*tenant && source.cluster_id() == (*tenant)->cluster_id()))
    co_return LinkError{"The source is this cluster itself, or has the same cluster id.", true};
  if (!settings->source_tenant.empty()) co_return co_await prepare_move(context, source, link, *settings, is_dry);
  link.prefix = *tenant ? (*tenant)->prefix() : "";
  link.source_prefix.clear();
  if (!carries_tenants(link)) done = co_await check_no_source_tenants(source);
  if (!done) co_return done;
  co_return check_overlap(*context.image(), source.layout(), link, *settings);
}

}  // namespace muir::server
