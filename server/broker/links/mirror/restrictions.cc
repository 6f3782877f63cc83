#include "server/broker/links/mirror/restrictions.h"

#include <map>

#include "server/broker/links/mirror/item_mirror.h"
#include "server/broker/links/mirror/moving_tenant.h"
#include "server/metadata/image/config_resource.h"
#include "server/runtime/log.h"
#include "wire/schema/incremental_alter_configs_response.h"

namespace muir::server {
namespace {

constexpr std::size_t kUndonePerRequest = 500;

Task<LinkResult<>> write_topic_settings(MirrorPass& pass, const MirrorEdits& edits) {
  const auto request = settings_request(ConfigResourceType::TOPIC, edits);
  co_return co_await write_in_scope(pass, request, &wire::IncrementalAlterConfigsResponse::responses);
}

}  // namespace

Task<LinkResult<>> undo_restrictions(MirrorPass& pass, const Restrictions& restrictions) {
  static constexpr std::array<MirrorWriter, 4> kWriters{write_acls, write_quotas, restore_tenant_records,
                                                        write_topic_settings};
  std::map<std::pair<RestrictionKind, MirrorKey>, const Restriction*> first;
  for (const Restriction& one : restrictions) first.emplace(std::pair(one.kind, one.key), &one);
  std::map<std::pair<RestrictionKind, bool>, std::vector<MirrorEdits>> requests;
  for (const auto& [key, one] : first) {
    std::vector<MirrorEdits>& parts = requests[{one->kind, one->before.has_value()}];
    if (parts.empty() || parts.back().size() == kUndonePerRequest) parts.emplace_back();
    parts.back().emplace(one->key, one->before);
  }
  for (const auto& [kind, parts] : requests) {
    for (const MirrorEdits& edits : parts) {
      const auto done = co_await kWriters[static_cast<std::size_t>(kind.first)](pass, edits);
      if (!done && !done.error().is_final) co_return done;
      if (!done)
        log_error("Failed to undo a restriction", field("link", pass.link.name), field("error", done.error().message));
    }
  }
  co_return LinkResult<>();
}

}  // namespace muir::server
