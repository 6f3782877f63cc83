#include "server/broker/links/mirror/item_mirror.h"

#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/broker/tenants/tenant_store.h"
#include "server/metadata/links/link_configs.h"
#include "server/runtime/log.h"
#include "server/tenancy/tenant/setting_changes.h"

namespace muir::server {
namespace {

constexpr std::size_t kEditsPerRequest = 500;

}  // namespace

struct ItemMirror::Plan {
  MirrorEdits edits;
  std::vector<std::string> gained;  // Recorded before the edits, so that a crash leaves no item without its hash.
  std::vector<std::string> lost;
  std::size_t differing = 0;  // Items of this cluster itself that have another value at the source.
  std::size_t only_here = 0;
};

bool ItemMirror::add_wanted(MirrorKey key, std::string value) {
  wanted_bytes_ += value.size();
  for (const std::string& part : key) wanted_bytes_ += part.size();
  wanted_.emplace(std::move(key), std::move(value));
  const std::size_t items_max = pass_.tenant ? TenantStore::kAccessRecordsMax : kItemsMax;
  if (wanted_.size() <= items_max && wanted_bytes_ <= kBytesMax) return true;
  pass_.report(LinkSeverity::error, "limit", plural_,
               fmt::format("The source has more than {} {}, or {} bytes of them.", items_max, plural_, kBytesMax));
  return false;
}

// FNV-1a with 64 bits.  An earlier link of this name may have had another source or tenant.
std::string ItemMirror::hash_of(const MirrorKey& key) const {
  std::uint64_t hash = 0xcbf29ce484222325;
  std::string text = pass_.link.source_cluster_id + " " + pass_.link.prefix;
  for (const std::string& part : key) text += fmt::format(" {}:{}", part.size(), part);
  for (const char letter : text) hash = (hash ^ static_cast<unsigned char>(letter)) * 0x100000001b3;
  return fmt::format("{}{:016x}", static_cast<char>(kind_), hash);
}

bool ItemMirror::is_from_link(const MirrorKey& key) const {
  return mirrored_items(*pass_.context.image(), pass_.link.name).contains(hash_of(key));
}

// If it `adopts`, the items that both sides have are the link's.  A tenant that returns brings all of its records,
// so that a user who was deleted in the meantime does not come back.
ItemMirror::Plan ItemMirror::make_plan(const ConfigMap& recorded, bool adopts) const {
  const bool is_of_tenant = kind_ == MirrorKind::tenant_record;
  Plan plan;
  std::set<std::string> kept;
  for (const auto& [key, value] : wanted_) {
    const std::string& hash = *kept.insert(hash_of(key)).first;
    const auto here = existing_.find(key);
    const bool differs = here == existing_.end() || here->second != value;
    if (here != existing_.end() && !recorded.contains(hash) && !adopts && !is_of_tenant) {
      plan.differing += differs ? 1 : 0;
      continue;
    }
    if (!recorded.contains(hash)) plan.gained.push_back(hash);
    if (differs) plan.edits.emplace(key, value);
  }
  for (const auto& [key, value] : existing_) {
    if (!wanted_.contains(key) && ((is_of_tenant && pass_.is_reversing()) || recorded.contains(hash_of(key))))
      plan.edits.emplace(key, std::nullopt);
    else if (!wanted_.contains(key))
      ++plan.only_here;
  }
  for (const auto& [hash, unused] : recorded)
    if (hash.starts_with(static_cast<char>(kind_)) && !kept.contains(hash)) plan.lost.push_back(hash);
  return plan;
}

Task<LinkResult<>> ItemMirror::record(const std::vector<std::string>& hashes, bool is_from_link) {
  LinkResult<> done;
  for (auto next = hashes.begin(); done && next != hashes.end();) {
    LinkChange change;
    while (next != hashes.end() && change.mirrored.size() < kEditsPerRequest) change.mirrored[*next++] = is_from_link;
    done = co_await pass_.commit(std::move(change));
  }
  co_return done;
}

Task<LinkResult<>> ItemMirror::prepare(const MirrorEdits& edits, FindRestriction find_restriction) {
  if (edits.empty()) co_return LinkResult<>();
  Restrictions restrictions;
  for (const auto& [key, value] : edits) {
    auto found = find_restriction == nullptr ? std::nullopt : find_restriction(key, value);
    if (!found) continue;
    found->key = key;
    if (const auto here = existing_.find(key); here != existing_.end()) found->before = here->second;
    restrictions.push_back(std::move(*found));
  }
  co_return co_await pass_.prepare_to_replace(std::move(restrictions));
}

Task<LinkResult<>> ItemMirror::apply(MirrorWriter write, FindRestriction find_restriction) {
  const MetadataImagePtr image = pass_.context.image();
  const ConfigMap& recorded = mirrored_items(*image, pass_.link.name);
  if (wanted_.empty() && existing_.empty() && recorded.empty()) co_return LinkResult<>();
  const bool replaces_link = replaces_former_link(*image, pass_.link);
  const auto compare = [&] { return make_plan(recorded, replaces_link || pass_.is_reversing()); };
  const Plan plan = co_await pass_.context.pool().run(compare);
  if (kind_ == MirrorKind::acl && (replaces_link || pass_.link.generation > 0)) pass_.former_acls = plan.only_here;
  if (plan.differing > 0) {
    pass_.report(LinkSeverity::warning, "own-value", plural_,
                 fmt::format("{} of the {} were set here to other values, which stay.", plan.differing, plural_));
  }
  if (pass_.is_dry) co_return LinkResult<>();
  // Removals come first: they make room, and a refused item must not keep a revoked permission alive.
  LinkResult<> done = co_await prepare(plan.edits, find_restriction);
  for (int round = 0; round < 2; ++round) {
    const bool removes = round == 0;
    if (done && !removes) done = co_await record(plan.gained, true);
    for (auto next = plan.edits.begin(); done && next != plan.edits.end();) {
      MirrorEdits some;
      for (; next != plan.edits.end() && some.size() < kEditsPerRequest; ++next)
        if (next->second.has_value() != removes) some.insert(*next);
      done = pass_.check_phase();
      if (done && !some.empty()) done = co_await write(pass_, some);
    }
    if (done && removes) done = co_await record(plan.lost, false);
  }
  if (done && !plan.edits.empty()) {
    log_info("Copied changes of the source", field("link", pass_.link.name), field("kind", plural_),
             field("count", plan.edits.size()));
  }
  if (done || !done.error().is_final) co_return done;
  pass_.report(done.error().is_unsupported ? LinkSeverity::warning : LinkSeverity::error, "refused", plural_,
               fmt::format("Failed to copy the {}: {}", plural_, done.error().message));
  co_return LinkResult<>();
}

wire::IncrementalAlterConfigsRequest settings_request(ConfigResourceType type, const MirrorEdits& edits) {
  wire::IncrementalAlterConfigsRequest request;
  for (const auto& [key, value] : edits) {
    if (request.resources.empty() || request.resources.back().resource_name != key[0])
      request.resources.push_back({.resource_type = static_cast<std::int8_t>(type), .resource_name = key[0]});
    const auto operation = value ? SettingChange::Operation::SET : SettingChange::Operation::DELETE;
    request.resources.back().configs.push_back(
        {.name = key[1], .config_operation = static_cast<std::int8_t>(operation), .value = value});
  }
  return request;
}

MetadataImagePtr access_of_scope(const MirrorPass& pass) {
  return pass.tenant ? pass.tenant->access() : pass.context.image();
}

Task<LinkResult<ControllerReply>> decide_in_scope(MirrorPass& pass, ControllerMessages messages) {
  ControllerRequest surroundings;
  surroundings.api_version = messages.elsewhere.versions().max;
  surroundings.is_forwarded = true;
  if (pass.link.prefix.empty() || messages.elsewhere.api_key() == wire::ApiKey::INCREMENTAL_ALTER_CONFIGS) {
    auto reply = co_await pass.context.controller().send(messages, surroundings);
    if (!reply) co_return LinkError{"Failed to reach the controller: " + reply.error().message()};
    co_return std::move(*reply);
  }
  auto texts = co_await pass.context.tenants()->change_access(pass.settings.tenant, messages.here, surroundings);
  if (texts) co_return ControllerReply{std::make_shared<const KeptTexts>(std::move(*texts)), std::nullopt};
  if (texts.error() == ReplicaErrc::policy_violation)
    co_return LinkError{"The tenant has reached its limit of ACLs, users and quotas.", true};
  co_return LinkError{"Failed to change the tenant: " + texts.error().message()};
}

}  // namespace muir::server
