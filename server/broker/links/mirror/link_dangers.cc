#include "server/broker/links/mirror/link_dangers.h"

#include <algorithm>
#include <set>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/broker/links/mirror/source_settings.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/client_keys.h"
#include "server/metadata/calls/link_json.h"
#include "server/metadata/state/internal_topics.h"

namespace muir::server {
namespace {

constexpr std::string_view kDangerCodes[] = {"acls-unenforced", "other-registry", "revoked-acls"};
constexpr const char* kDangersNote = "dangers";

// What a pass has found.
struct DangerFacts {
  bool enforces_acls = false;  // These three describe the source.
  bool is_open_by_default = false;
  bool hides_registry = false;
  bool has_other_registry = false;
  std::int64_t former_acls = 0;
};
BOOST_DESCRIBE_STRUCT(DangerFacts, (),
                      (enforces_acls, is_open_by_default, hides_registry, has_other_registry, former_acls))

std::string text_of_link_note(const LinkRecord& link, const char* key) {
  const auto found = link.notes.find(key);
  return found == link.notes.end() ? "" : found->second;
}

DangerFacts noted_facts(const LinkRecord& link) {
  DangerFacts facts;
  Error ignored;
  read_link_json(boost::json::parse(text_of_link_note(link, kDangersNote), ignored), facts);
  return facts;
}

// A source with an authorizer and no ACLs serves only its super users.
Task<void> examine_authorizer(MirrorPass& pass, DangerFacts& facts) {
  if (!pass.source_has_acls || pass.layout.brokers.empty()) co_return;
  const NodeId broker = pass.layout.brokers.begin()->first;
  const std::vector<std::string> names(1, std::to_string(broker.value));
  const auto described =
      co_await describe_at_source(pass.source, static_cast<std::int8_t>(ConfigResourceType::BROKER), names, broker);
  const ConfigMap settings = described ? described->begin()->second.inherited : ConfigMap();
  facts.is_open_by_default = to_lower(ClientKeys{settings}.text("allow.everyone.if.no.acl.found", "")) == "true";
  facts.enforces_acls = *pass.source_has_acls ||
                        (!facts.is_open_by_default && !ClientKeys{settings}.text("authorizer.class.name", "").empty());
  if (described) co_return;
  const DangerFacts before = noted_facts(pass.link);  // That broker may be down.
  facts.enforces_acls |= before.enforces_acls;
  facts.is_open_by_default = before.is_open_by_default;
}

// Records have the ids of the source's registry.  An earlier wave may have brought it.
Task<LinkResult<>> examine_registry(MirrorPass& pass, DangerFacts& facts) {
  const std::vector<std::string> names(1, pass.link.source_prefix + kSchemasTopic);
  const MetadataImagePtr image = pass.context.image();
  const TopicImage* const here = image->topics.find(StoredTopicView(pass.link.prefix + kSchemasTopic));
  const auto copy = here == nullptr ? std::nullopt : find_copy(*image, here->id);
  if (copy && find_link(*image, copy->link).source_cluster_id == pass.link.source_cluster_id) co_return LinkResult<>();
  if (const SourceTopic* const there = pass.layout.topic(names.front())) {
    const bool is_other = here == nullptr ? pass.broker.value("muir.schema.registry.enable") == "true"
                                          : here->id != pass.names.topic_id(there->id);
    facts.has_other_registry = is_other && !pass.names.topic(names.front());
  } else if (here != nullptr) {
    const auto described =
        co_await describe_at_source(pass.source, static_cast<std::int8_t>(ConfigResourceType::TOPIC), names);
    if (!described) co_return described.error();
    facts.hides_registry = described->begin()->second.error == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  }
  co_return LinkResult<>();
}

// With acls.enable=false the operator has taken over the ACLs.
std::string_view danger_of_acls(LinkContext& context, const LinkRecord& link, const DangerFacts& facts) {
  const auto settings = facts.enforces_acls ? LinkSettings::read(link.settings) : LinkError();
  const auto found = settings && settings->copies_acls ? find_link_tenant(context, *settings) : LinkError();
  if (!found) return {};
  const Tenant* const tenant = found->get();
  if (tenant != nullptr && !tenant->authorizer().is_configured())
    return "The source enforces ACLs, but the tenant would not. Set its super.users or acls.enable.";
  if (tenant == nullptr && !context.config().has_standard_authorizer)
    return "The source enforces ACLs, but this cluster would not. Set authorizer.class.name to the StandardAuthorizer "
           "here.";
  const bool is_open = tenant != nullptr ? tenant->settings().allow_everyone_if_no_acl_found
                                         : context.config().allow_everyone_if_no_acl_found;
  if (!is_open || facts.is_open_by_default) return {};
  return "With allow.everyone.if.no.acl.found, every client may use the copies that have no ACL. The source does not "
         "show that setting. Remove it here.";
}

std::string_view danger_of_registry(const DangerFacts& facts) {
  if (facts.has_other_registry)
    return "The link does not copy the source's _schemas, so the registry here would decode its records by other "
           "schemas with the same ids. Copy that topic too. If `muir schema import` has brought the schemas, accept "
           "this.";
  if (!facts.hides_registry) return {};
  return "The source does not show whether it has _schemas. If its records have ids of schemas, the registry here "
         "would decode them by other schemas.";
}

std::vector<LinkFinding> dangers_of(LinkContext& context, const LinkRecord& link, const DangerFacts& facts) {
  const std::string revoked = fmt::format(
      "The source lacks {} of the ACLs here, and may have revoked them. Compare `muir acl list`, and remove those "
      "here.",
      facts.former_acls);
  const std::string_view messages[] = {danger_of_acls(context, link, facts), danger_of_registry(facts),
                                       facts.former_acls > 0 ? revoked : std::string_view()};
  const std::vector<std::string> accepted = split_list(text_of_link_note(link, kAcceptedDangersNote));
  std::vector<LinkFinding> dangers;
  for (std::size_t i = 0; i < std::size(kDangerCodes); ++i)
    if (!messages[i].empty() && std::ranges::count(accepted, kDangerCodes[i]) == 0)
      dangers.push_back({LinkSeverity::error, std::string(kDangerCodes[i]), "", std::string(messages[i])});
  return dangers;
}

}  // namespace

LinkResult<std::string> with_accepted_dangers(const LinkRecord& link, const std::vector<std::string>& codes) {
  const std::vector<std::string> before = split_list(text_of_link_note(link, kAcceptedDangersNote));
  std::set<std::string> all(before.begin(), before.end());
  for (const std::string& code : codes) {
    if (std::ranges::count(kDangerCodes, code) == 0)
      return LinkError{fmt::format("--accept takes one of these codes: {}.", fmt::join(kDangerCodes, ", ")), true};
    all.insert(code);
  }
  return fmt::to_string(fmt::join(all, ","));
}

std::vector<LinkFinding> open_dangers(LinkContext& context, const LinkRecord& link) {
  return dangers_of(context, link, noted_facts(link));
}

Task<LinkResult<>> find_dangers(MirrorPass& pass) {
  DangerFacts facts{.former_acls = static_cast<std::int64_t>(pass.former_acls)};
  co_await examine_authorizer(pass, facts);
  const auto examined = co_await examine_registry(pass, facts);
  if (!examined) co_return examined;
  if (pass.is_dry) {
    for (const LinkFinding& one : dangers_of(pass.context, pass.link, facts))
      pass.report(one.severity, one.code, "", fmt::format("{} (To go on anyway: --accept {})", one.message, one.code));
    co_return LinkResult<>();
  }
  const LinkRecord link = find_link(*pass.context.image(), pass.link.name);
  if (to_link_json(facts) == to_link_json(noted_facts(link))) co_return LinkResult<>();
  LinkChange change;
  change.notes[kDangersNote] = boost::json::serialize(to_link_json(facts));
  co_return co_await pass.commit(std::move(change));
}

}  // namespace muir::server
