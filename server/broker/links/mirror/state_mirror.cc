#include "server/broker/links/mirror/state_mirror.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/broker/links/mirror/item_mirror.h"
#include "server/metadata/links/state_calls.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/schema_losses.h"

namespace muir::server {
namespace {

// Returns the resource and the key here, or nothing if the setting is not in the link's scope.
std::optional<MirrorKey> own_state_key(const MirrorPass& pass, const std::string& name, const std::string& key) {
  const LinkRecord& link = pass.link;
  const auto kind = kind_of({ConfigResourceType::TOPIC, name});
  if (kind == StateKind::protections) {
    const auto pattern = key.find('*') == std::string::npos ? pass.names.topic(key) : pass.names.renamed(key);
    if (!pattern) return std::nullopt;
    const bool is_of_tenant =
        name != protections_resource(owner_prefix_of(key), false).name || link.prefix != link.source_prefix;
    return MirrorKey{protections_resource(owner_prefix_of(*pattern), is_of_tenant).name, *pattern};
  }
  if (kind != StateKind::schema_losses) return std::nullopt;
  const std::string prefix = name.substr(kSchemaIdsMark.size());
  if (prefix.empty()) return MirrorKey{schema_losses_resource(link.prefix).name, key};
  const auto renamed = pass.names.renamed(prefix);
  return renamed ? std::optional(MirrorKey{schema_losses_resource(*renamed).name, key}) : std::nullopt;
}

std::string own_state_value(const MirrorKey& key, const std::string& value) {
  const bool needs_mark = key[0].starts_with(kProtectedMark) && !value.ends_with(kCopiedAuthor);
  return needs_mark ? value + std::string(kCopiedAuthor) : value;
}

Task<LinkResult<>> write_own_state(MirrorPass& pass, const MirrorEdits& edits) {
  LinkChange change;
  for (const auto& [key, value] : edits) change.state[key[0]][key[1]] = value;
  return pass.commit(std::move(change));
}

// The report of a failover needs the names when the source has failed.
Task<LinkResult<>> note_not_copied(MirrorPass& pass, std::vector<std::string> names) {
  const std::string text = boost::json::serialize(to_link_json(names));
  const auto noted = pass.link.notes.find(kNotCopiedNote);
  if (pass.is_dry || (noted == pass.link.notes.end() ? names.empty() : noted->second == text)) co_return LinkResult<>();
  LinkChange change;
  change.notes[kNotCopiedNote] = text;
  co_return co_await pass.commit(std::move(change));
}

// Without the source's list of what it has, each kind that a standby loses is announced.
Task<LinkResult<>> announce_possible_losses(MirrorPass& pass) {
  if (!is_standby(pass.link) || (!pass.is_dry && pass.link.phase != LinkPhase::copying)) co_return LinkResult<>();
  std::vector<std::string> names(1, std::string(row_of(StateKind::protections).name));
  for (const StateRow& row : state_catalog()) {
    if (row.standby != OnStandby::lost) continue;
    names.emplace_back(row.name);
    if (pass.is_dry)
      pass.report(LinkSeverity::note, "not-copied", row.name,
                  fmt::format("A failover loses {}, if the source has any.", row.name));
  }
  co_return co_await note_not_copied(pass, std::move(names));
}

}  // namespace

Task<LinkResult<>> StateMirror::run(MirrorPass& pass) {
  if (!is_source_muir_ && pass.link.phase != LinkPhase::holding) {
    const auto found = co_await pass.source.shows_its_clock();
    if (!found) co_return found.error();
    is_source_muir_ = *found;
  }
  if (!is_source_muir_) co_return LinkResult<>();
  const LinkCall call{"", std::string(kStateVerb), boost::json::object()};
  const LinkReply reply = co_await pass.source.call_link(call);
  if (!reply && !reply.error().is_final) co_return reply.error();
  const MetadataImagePtr image = pass.context.image();
  const auto followed = reply ? from_link_json<FollowedState>(*reply) : reply.error();
  if (!followed || !check_links_level(*image, kLinksLevelOfState)) {
    pass.report(is_standby(pass.link) ? LinkSeverity::warning : LinkSeverity::note, "not-copied", "protections",
                "Protections are not copied. That needs Muir 0.3 on all nodes of both clusters, and DescribeConfigs on "
                "the source cluster.");
    co_return co_await announce_possible_losses(pass);
  }

  ItemMirror items(pass, MirrorKind::own_state, "protections");
  for (const auto& [name, settings] : *followed) {
    for (const auto& [key, value] : settings) {
      if (pass.budget.is_spent(2)) co_await pass.budget.next();
      const auto here = own_state_key(pass, name, key);
      if (here && !items.add_wanted(*here, own_state_value(*here, value))) co_return LinkResult<>();
    }
  }
  // A protection that both sides have is the same, whoever has added it.
  for (const std::string_view mark : marks_on_standby()) {
    for (const ConfigResource& resource : resources_with_mark(*image, std::string(mark) + pass.link.prefix)) {
      if (pass.budget.is_spent(2)) co_await pass.budget.next();
      for (const auto& [key, value] : image->configs.of(resource)) {
        const MirrorKey here{resource.name, key};
        const bool is_same = mark == kProtectedMark && items.wanted().contains(here) && !pass.is_reversing();
        items.add_existing(here, is_same ? items.wanted().at(here) : value);
      }
    }
  }
  auto done = co_await items.apply(write_own_state);
  if (done && is_standby(pass.link)) done = co_await announce_losses(pass);
  co_return done;
}

// This runs in every pass, so that the names are as recent as the copied metadata.
Task<LinkResult<>> StateMirror::announce_losses(MirrorPass& pass) {
  constexpr std::size_t kKindsMax = 100;
  if (!pass.is_dry && pass.link.phase != LinkPhase::copying) co_return LinkResult<>();
  const LinkCall call{"", std::string(kLossesVerb), boost::json::object()};
  const LinkReply reply = co_await pass.source.call_link(call);
  auto losses = reply ? from_link_json<AnnouncedLosses>(*reply) : reply.error();
  if (!losses) co_return losses.error();
  std::vector<std::string>& names = losses->lost.by_standby;
  names.resize(std::min(names.size(), kKindsMax));
  for (std::string& name : names) {
    name = printable_source_text(name);
    if (pass.is_dry) pass.report(LinkSeverity::note, "not-copied", name, fmt::format("A failover loses {}.", name));
  }
  co_return co_await note_not_copied(pass, std::move(names));
}

}  // namespace muir::server
