#include <algorithm>

#include <fmt/format.h>

#include "server/broker/links/mirror/item_mirror.h"
#include "server/broker/links/mirror/source_settings.h"
#include "server/config/keys/key_table.h"
#include "server/config/topics/group_config.h"
#include "server/tenancy/tenant/metadata_allowance.h"
#include "server/tenancy/tenant/setting_changes.h"
#include "server/tenancy/tenant/translation_state.h"
#include "wire/schema/list_config_resources_request.h"
#include "wire/schema/list_config_resources_response.h"

namespace muir::server {
namespace {

constexpr auto kGroupResource = static_cast<std::int8_t>(ConfigResourceType::GROUP);

Task<LinkResult<>> write_group_settings(MirrorPass& pass, const MirrorEdits& edits) {
  const auto request = settings_request(ConfigResourceType::GROUP, edits);
  if (pass.tenant && edits.begin()->second) {
    std::int64_t bytes = 0;
    for (const auto& group : request.resources)
      bytes += bytes_after(group.resource_name, {}, setting_changes(group.configs));
    MetadataAllowance allowance(*pass.tenant, [&pass] { return pass.context.image(); });
    if (const auto refusal = allowance.take(TopicCounts(), bytes)) co_return LinkError{refusal->message, true};
  }
  co_return co_await write_in_scope(pass, request, &wire::IncrementalAlterConfigsResponse::responses);
}

// Returns the settings for a group here.  If they cannot be read or used, those that it has stay.
ConfigMap settings_for_group(MirrorPass& pass, const std::string& stored, const SourceSettings& described) {
  ConfigMap wanted;
  for (const auto& [name, value] : described.own) {
    if (find_group_key(name) == nullptr) {
      pass.report(LinkSeverity::warning, "unknown-setting", stored, fmt::format("The setting {} is not copied.", name));
    } else if (name == kDeadLetterTopicKey && !value.empty() &&
               !(pass.moves_tenant() && value.starts_with(pass.link.prefix))) {
      wanted[name] = pass.link.prefix + value;
    } else {
      wanted[name] = value;
    }
  }
  const auto valid = validate_group_configs(wanted, pass.broker);
  if (described.error == wire::ErrorCode::NONE && valid) return wanted;
  const std::string_view why = valid ? wire::name(described.error) : std::string_view(valid.error().message);
  pass.report(LinkSeverity::error, valid ? "permission" : "group-settings", stored,
              fmt::format("The settings of the group {} cannot be copied: {}", stored, why));
  return pass.context.image()->configs.of({ConfigResourceType::GROUP, stored});
}

bool want_group_settings(MirrorPass& pass, const DescribedSettings& described, ItemMirror& items) {
  for (const auto& [group, settings] : described) {
    const std::string stored = pass.names.group(group).value_or("");
    for (const auto& [name, value] : settings_for_group(pass, stored, settings))
      if (!items.add_wanted({stored, name}, value)) return false;
  }
  return true;
}

void add_existing_group_settings(const MirrorPass& pass, ItemMirror& items) {
  const MetadataImagePtr image = pass.context.image();
  for (const std::string_view group : names_with_configs(*image, ConfigResourceType::GROUP, pass.link.prefix)) {
    if (!pass.names.has_group(group)) continue;
    const ConfigResource resource{ConfigResourceType::GROUP, std::string(group)};
    for (const auto& [name, value] : image->configs.of(resource)) items.add_existing({resource.name, name}, value);
  }
}

}  // namespace

// Kafka lists the groups that have settings since 4.1.
Task<LinkResult<>> mirror_group_settings(MirrorPass& pass) {
  wire::ListConfigResourcesRequest request;
  request.resource_types.push_back(kGroupResource);
  const auto listed = co_await pass.source.call_any<wire::ListConfigResourcesResponse>(request);
  if (!listed && listed.error().is_final) co_return LinkResult<>();
  if (!listed) co_return listed.error();
  if (listed->message.error_code != wire::ErrorCode::NONE) {
    pass.report(LinkSeverity::warning, "permission", "group settings",
                "The source does not list the settings of groups. Allow DescribeConfigs on the cluster to the link.");
    co_return LinkResult<>();
  }
  std::vector<std::string> groups;
  for (const auto& one : listed->message.config_resources) {
    if (pass.budget.is_spent(1)) co_await pass.budget.next();
    const bool is_wanted = one.resource_type == kGroupResource && pass.names.group(one.resource_name);
    if (is_wanted && groups.size() <= ItemMirror::kItemsMax) groups.emplace_back(one.resource_name);
  }
  ItemMirror items(pass, MirrorKind::group_setting, "group settings");
  for (std::span<const std::string> left = groups; !left.empty();) {
    const auto some = left.first(std::min(left.size(), SourceSettings::kResourcesPerRequest));
    left = left.subspan(some.size());
    const auto described = co_await describe_at_source(pass.source, kGroupResource, some);
    if (!described) co_return described.error();
    if (!want_group_settings(pass, *described, items)) co_return LinkResult<>();
  }
  add_existing_group_settings(pass, items);
  co_return co_await items.apply(write_group_settings);
}

}  // namespace muir::server
