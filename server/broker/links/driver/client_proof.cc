#include "server/broker/links/driver/client_proof.h"

#include <fmt/format.h>

#include "auth/acl/authorizer.h"
#include "auth/sasl/scram_credential.h"
#include "server/broker/links/source/link_names.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/old_settings.h"
#include "server/metadata/image/topic_rules.h"
#include "server/request/services.h"
#include "server/tenancy/tenant/topic_id_cipher.h"

namespace muir::server {
namespace {

constexpr std::size_t kProofFindingsMax = 10'000;

std::string used_id(const Uuid& id) { return std::string("@").append(id.to_string()); }

NodeId find_strict_broker(const MetadataImage& image) {
  for (const auto& [id, broker] : image.cluster.brokers())
    if (!broker->features.contains(kOldClientsFeature)) return id;
  return kNoNode;
}

class SourceClients {
 public:
  // `tenant` may be null.
  SourceClients(LinkContext& context, const SwitchFacts& facts, const LinkNames& names, const Tenant* tenant)
      : names_(names),
        broker_(context.config()),
        authorizer_(tenant != nullptr ? tenant->authorizer() : context.services().authorizer),
        access_(tenant != nullptr ? tenant->access() : context.image()),
        knows_scope_(!carries_tenants(facts.link)) {
    for (const auto& [id, copy] : facts.names)
      for (const std::string& name : copy.forwarded)
        copies_[name] = std::string_view(copy.stored).substr(names.prefix().size());
  }

  // A link of all tenants copies their users and ACLs as they are, and its proxies cannot tell the tenants apart.
  void check(const ProxyPoll& proxy, const ClientUse& use) {
    constexpr auto kRead = auth::Operation::READ, kWrite = auth::Operation::WRITE;
    using enum auth::ResourceType;
    check_timeout(use);
    if (!knows_scope_) return;
    if (use.kind == UseKind::login) return check_login(use);
    const std::string at_source = names_.source_prefix() + use.name;
    if (use.kind == UseKind::group) {
      if (!names_.group(at_source)) return report_filtered("group", "groups", use.name);
      return check_permission(proxy, use, kRead, {GROUP, use.name});
    }
    if (use.kind == UseKind::transactional_id) {
      if (!names_.transactional_id(at_source))
        return report_filtered("transactional-id", "transactional.ids", use.name);
      return check_permission(proxy, use, kWrite, {TRANSACTIONAL_ID, use.name});
    }
    if (const auto copy = copies_.find(use.name); copy != copies_.end())
      return check_permission(proxy, use, use.kind == UseKind::read ? kRead : kWrite, {TOPIC, copy->second});
    if (!is_never_copied(at_source)) other_topics_.insert(use.name);
  }

  // `strict_broker` is one of this cluster that rejects old clients, or kNoNode.
  void check_old_client(const std::string& client, NodeId strict_broker) {
    if (strict_broker == kNoNode)
      return report(LinkSeverity::note, "old-client", client, "Kafka 4 would reject this client. Muir serves it.");
    report(LinkSeverity::error, "old-client", client,
           fmt::format("Broker {} would reject the old client {}. Upgrade the client, or give all brokers a release "
                       "of Muir with {}=true.",
                       strict_broker.value, client, kOldClientsKey));
  }

  // A topic without a copy may also have been deleted or created a moment ago.
  Task<LinkResult<>> check_other_topics(SourceCluster& source) {
    std::vector<std::string> asked;
    if (other_topics_.empty()) co_return LinkResult<>();
    for (const auto& [name, topic] : source.layout().topics)
      if (other_topics_.erase(used_id(topic.id)) > 0 && !is_never_copied(name)) asked.push_back(name);
    for (const std::string& name : other_topics_) {
      if (!topic_name_problem(name)) asked.push_back(names_.source_prefix() + name);
      if (name.starts_with('@'))
        report(LinkSeverity::warning, "topic-left-behind", name,
               "Clients use a topic with this id. It was deleted, or the link may not describe it.");
    }
    SourceLayout seen;
    const auto read = co_await source.read_layout(kNoNode, &asked, seen);
    for (const auto& [name, topic] : seen.topics) {
      const bool is_denied = topic.error == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      if (!is_denied && (topic.error != wire::ErrorCode::NONE || names_.topic(name))) continue;
      report(LinkSeverity::error, "topic-left-behind", name,
             fmt::format("Clients of the proxies use the topic {}, but {}.", name,
                         names_.topic(name) ? "the link needs Read and DescribeConfigs on it"
                                            : "the link's filter excludes it"));
    }
    co_return read;
  }

  LinkFindings findings;

 private:
  void report(LinkSeverity severity, const std::string& code, std::string_view subject, const std::string& message) {
    if (findings.size() < kProofFindingsMax && reported_.insert(std::string(subject) + message).second)
      findings.push_back({severity, code, printable_source_text(subject), printable_source_text(message)});
  }

  void report_filtered(const std::string& kind, std::string_view setting, const std::string& name) {
    report(LinkSeverity::error, kind + "-left-behind", name,
           fmt::format("Clients of the proxies use {}, but the link's filter for {} excludes it.", name, setting));
  }

  void check_timeout(const ClientUse& use) {
    const auto check = [&](const char* key, bool is_maximum) {
      const std::int64_t limit = broker_.number(key);
      if (is_maximum ? use.timeout_ms <= limit : use.timeout_ms >= limit) return;
      report(LinkSeverity::error, "broker-setting", key,
             fmt::format("{} has a timeout of {} ms, but {} is {} here.", use.name, use.timeout_ms, key, limit));
    };
    if (use.timeout_ms <= 0) return;
    if (use.kind == UseKind::transactional_id) return check("transaction.max.timeout.ms", true);
    check("group.max.session.timeout.ms", true);
    check("group.min.session.timeout.ms", false);
  }

  bool is_in_settings(std::string_view key_end, const std::string& text) const {
    return std::ranges::any_of(broker_.given(), [&](const auto& one) {
      return one.first.ends_with(key_end) && one.second.find(text) != std::string::npos;
    });
  }

  void check_login(const ClientUse& login) {
    const auto has_user = [&](auth::ScramMechanism mechanism) {
      return access_->scram.all().find(ScramKey{static_cast<std::int8_t>(mechanism), login.user}) != nullptr;
    };
    const auto scram = auth::parse_scram_mechanism(login.name);
    if (login.name != "GSSAPI" && !is_in_settings("sasl.enabled.mechanisms", login.name)) {
      report(LinkSeverity::error, "login", login.name,
             fmt::format("Clients authenticate by {}, which does not work here.", login.name));
    } else if (scram && !has_user(*scram)) {
      report(LinkSeverity::error, "login", login.user,
             fmt::format("The user {} has no password for {} here. Run `muir user set`.", login.user, login.name));
    } else if (login.name == "PLAIN" && !is_in_settings("plain.sasl.jaas.config", "user_" + login.user + "=") &&
               (names_.prefix().empty() || std::ranges::none_of(auth::kScramMechanisms, has_user))) {
      const bool may_be_elsewhere =
          !is_in_settings("plain.sasl.jaas.config", "user_") || is_in_settings("plain.verifier", "sasl");
      report(may_be_elsewhere ? LinkSeverity::warning : LinkSeverity::error, "login", login.user,
             fmt::format("The PLAIN user {} is not in the settings of this cluster's brokers.", login.user));
    }
  }

  void check_permission(const ProxyPoll& proxy, const ClientUse& use, auth::Operation operation,
                        const auth::Resource& resource) {
    if (!authorizer_.is_configured()) return;
    const auth::Principal user{"User", use.user.empty() ? proxy.user.value_or("") : use.user};
    if (user.name.empty() || authorizer_.is_remote()) {
      return report(
          LinkSeverity::warning, "clients-unchecked", proxy.id,
          "The permissions of its clients are not checked, because their user is unknown, or ACLs do not decide.");
    }
    const std::string host = proxy.host.value_or("");
    if (authorizer_.decide(access_->acls.index(), {user, host}, operation, resource)) return;
    report(host.empty() ? LinkSeverity::warning : LinkSeverity::error, "denied", resource.name,
           fmt::format("{} uses the {} {}, but lacks {} on it here{}.", user.to_string(), to_lower(name(resource.type)),
                       resource.name, name(operation), host.empty() ? ", unless an ACL names the client's host" : ""));
  }

  const LinkNames& names_;
  const BrokerConfig& broker_;
  const auth::Authorizer& authorizer_;
  const MetadataImagePtr access_;
  const bool knows_scope_;
  std::map<std::string_view, std::string_view> copies_;  // The names that clients see here.
  std::set<std::string> other_topics_;
  std::set<std::string> reported_;
};

}  // namespace

// A proxy in front of a tenant of the source sees that tenant's names and ids.
std::map<Uuid, CopyNames> names_of_copies(LinkContext& context, const LinkRecord& link) {
  const MetadataImagePtr image = context.image();
  const auto tenants = context.tenants() == nullptr ? nullptr : context.tenants()->table().last_set();
  std::map<const Tenant*, TopicIdCipher> ciphers;
  std::map<Uuid, CopyNames> all;
  for (const TopicCopy& copy : copies_of(*image, link.name)) {
    CopyNames& names =
        all[copy.topic_id] = {topic_name_in(*image, copy.topic_id), {copy.source_topic, used_id(copy.source_id)}};
    const TenantSet::TenantPtr tenant = tenants ? tenants->owner_of(names.stored) : nullptr;
    if (!tenant) continue;
    if (!ciphers.contains(tenant.get())) ciphers.emplace(tenant.get(), tenant->derive_key("topic ids"));
    names.forwarded.emplace(tenant->to_client(names.stored));
    names.forwarded.insert(used_id(ciphers.at(tenant.get()).to_client(copy.topic_id)));
  }
  return all;
}

Task<LinkResult<LinkFindings>> prove_clients(LinkContext& context, SourceCluster& source, const SwitchFacts& facts) {
  const auto names = LinkNames::of(context, facts.link);
  if (!names) co_return names.error();
  const auto tenant = find_link_tenant(context, source.settings());
  if (!tenant) co_return tenant.error();
  SourceClients proof(context, facts, *names, tenant->get());
  const NodeId strict_broker = find_strict_broker(*context.image());
  for (const ProxyPoll* const proxy : facts.proxies.reports(facts.link)) {
    for (const std::string& client : proxy->old_clients) proof.check_old_client(client, strict_broker);
    if (!proxy->uses) continue;
    for (const ClientUse& use : *proxy->uses) proof.check(*proxy, use);
  }
  const auto checked = co_await proof.check_other_topics(source);
  if (!checked) co_return checked.error();
  co_return std::move(proof.findings);
}

}  // namespace muir::server
