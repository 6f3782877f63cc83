#include "server/proxy/access/access_rules.h"

#include <fmt/format.h>

#include "auth/acl/network.h"
#include "auth/sasl/digest.h"
#include "server/kraft/quorum/format/scram_argument.h"
#include "server/proxy/access/acl_rule.h"
#include "server/proxy/access/rule_words.h"
#include "wire/base/java_integer.h"
#include "wire/codec/base64.h"

namespace muir::server {
namespace {

constexpr std::string_view kSaltSecretKey = "scram.secret";
constexpr std::string_view kDefaultEntity = "<default>";

ConfigResult<> add_acls(std::string_view rule, MetadataImage& image) {
  const auto acls = parse_acl_rule(rule);
  if (!acls) return acls.error();
  for (const auth::Acl& acl : *acls) {
    if (image.acls.index().contains(acl)) continue;
    const wire::AccessControlEntryRecord record{.id = Uuid::from_halves(1, image.acls.index().size()),
                                                .resource_type = static_cast<std::int8_t>(acl.resource_type),
                                                .resource_name = acl.resource_name,
                                                .pattern_type = static_cast<std::int8_t>(acl.pattern_type),
                                                .principal = acl.principal,
                                                .host = acl.host,
                                                .operation = static_cast<std::int8_t>(acl.operation),
                                                .permission_type = static_cast<std::int8_t>(acl.permission)};
    MetadataChanges changes;
    if (const auto applied = image.acls.apply(record, changes); !applied)
      return invalid_config(applied.error().message());
  }
  return {};
}

// Gives a password without a salt one that is the same at each start.  A later `salt=` in the list replaces it.
std::string with_salt(std::string_view key, std::string_view user, std::string_view secret) {
  constexpr std::size_t kSaltBytes = 16;
  std::string text(user);
  const std::size_t list = text.find('[');
  if (list == std::string::npos || text.find("saltedpassword=") != std::string::npos) return text;
  const std::string key_of_hmac = fmt::format("salt/{}", secret);
  const OwnedBytes salt = auth::hmac(auth::Digest::sha_256, as_bytes(key_of_hmac), as_bytes(key));
  return text.insert(list + 1, fmt::format("salt={},", wire::to_base64(ByteView(salt).first(kSaltBytes))));
}

ConfigError scram_error(const ScramArgumentError& error) {
  if (error.is_safe_to_log) return invalid_config(error.message);
  return invalid_config(
      "expected SCRAM-SHA-256=[name=NAME,password=PASSWORD] or the same with SCRAM-SHA-512, and optionally salt, "
      "saltedpassword and iterations; the password must not be empty or contain a comma");
}

ConfigResult<> add_user(const std::string& text, MetadataImage& image) {
  const auto user = parse_scram_argument(text);
  if (!user) return scram_error(user.error());
  if (image.scram.all().contains(ScramKey{static_cast<std::int8_t>(user->mechanism), user->name}))
    return invalid_config("another key has a password for the same user and mechanism");
  MetadataChanges changes;
  if (const auto applied = image.apply(user->record(), changes); !applied)
    return invalid_config(applied.error().message());
  return {};
}

ConfigResult<double> parse_limit(std::string_view key, std::string_view text, bool is_of_address) {
  if (key == "controller_mutation_rate") return invalid_config("only a broker can enforce controller_mutation_rate");
  const bool is_of_clients = key == "producer_byte_rate" || key == "consumer_byte_rate" || key == "request_percentage";
  if (is_of_address ? key != "connection_creation_rate" : !is_of_clients) {
    return invalid_config(fmt::format(
        "`{}` is not a quota of this entity; user and client-id have producer_byte_rate, consumer_byte_rate and "
        "request_percentage, and ip has connection_creation_rate",
        key));
  }
  constexpr double kLimitMax = 1e18;
  const double limit = parse_number<double>(text).value_or(0);
  if (!(limit > 0 && limit <= kLimitMax))
    return invalid_config(fmt::format("{} must be a number above 0 and at most 1e18, not `{}`", key, text));
  return limit;
}

// The words of a quota: its entity, and its limits as text.
struct QuotaRule {
  ClientQuotaEntity entity;
  ConfigMap limits;
};

ConfigResult<QuotaRule> parse_quota_rule(std::string_view text) {
  const auto words = split_rule(text);
  if (!words) return words.error();
  QuotaRule rule;
  for (const RuleWord& word : *words) {
    const std::size_t equals = word.text.find('=');
    if (equals == std::string::npos || equals + 1 == word.text.size())
      return invalid_config(fmt::format("`{}` is not KEY=VALUE", word.text));
    const std::string key = word.text.substr(0, equals), value = word.text.substr(equals + 1);
    const bool is_default = value == kDefaultEntity && !word.ends_in_quotes;
    const bool is_first = key == "user" || key == "client-id" || key == "ip"
                              ? rule.entity.emplace(key, is_default ? std::nullopt : std::optional(value)).second
                              : rule.limits.emplace(key, value).second;
    if (!is_first) return invalid_config(fmt::format("{} is given twice", key));
    if (key == "ip" && !is_default && !auth::Network::parse(value + "/32"))
      return invalid_config(fmt::format("`{}` is not an IP address", value));
  }
  if (rule.entity.empty() || rule.limits.empty() || (rule.entity.contains("ip") && rule.entity.size() > 1))
    return invalid_config("expected user=NAME, client-id=NAME, both of them or ip=ADDRESS, and then QUOTA=LIMIT");
  return rule;
}

ConfigResult<> add_quota(std::string_view text, MetadataImage& image) {
  const auto rule = parse_quota_rule(text);
  if (!rule) return rule.error();
  wire::ClientQuotaRecord record;
  for (const auto& [type, name] : rule->entity) record.entity.push_back({.entity_type = type, .entity_name = name});
  for (const auto& [key, value] : rule->limits) {
    const auto limit = parse_limit(key, value, rule->entity.contains("ip"));
    if (!limit) return limit.error();
    const auto* const earlier = image.client_quotas.all().find(rule->entity);
    if (earlier != nullptr && (*earlier)->contains(key))
      return invalid_config(fmt::format("another key has {} for the same clients", key));
    record.key = key;
    record.value = *limit;
    MetadataChanges changes;
    if (const auto applied = image.client_quotas.apply(record, changes); !applied)
      return invalid_config(applied.error().message());
  }
  return {};
}

}  // namespace

ConfigResult<MetadataImage> read_access_rules(const ConfigMap& keys) {
  const auto secret = keys.find(kSaltSecretKey);
  MetadataImage image;
  for (const auto& [key, value] : keys) {
    ConfigResult<> added;
    if (key.starts_with("acl.")) added = add_acls(value, image);
    if (key.starts_with("quota.")) added = add_quota(value, image);
    if (key.starts_with("scram.") && key != kSaltSecretKey)
      added = add_user(with_salt(key, value, secret == keys.end() ? "" : secret->second), image);
    if (!added) return invalid_config(fmt::format("{}: {}", key, added.error().message));
  }
  return image;
}

ConfigResult<> check_enforceable_in_proxy(const TenantSettings& settings) {
  if (settings.is_encrypted) {
    return invalid_config(fmt::format(
        "Tenant {} cannot be encrypted in a proxy: the upstream brokers write the files. Remove its encryption key.",
        settings.name));
  }
  if (settings.limits.stored_bytes) {
    return invalid_config(fmt::format(
        "Tenant {} cannot have max.stored.bytes in a proxy, which does not measure the logs of the upstream brokers. "
        "Use max.partitions and retention.bytes instead.",
        settings.name));
  }
  if (settings.limits.remote_bytes || settings.limits.small_uploads_per_hour) {
    return invalid_config(
        fmt::format("Tenant {} cannot have {} in a proxy: the upstream brokers upload its segments.", settings.name,
                    settings.limits.remote_bytes ? "max.remote.bytes" : "max.small.uploads.per.hour"));
  }
  if (settings.limits.state_bytes) {
    return invalid_config(
        fmt::format("Tenant {} cannot have max.state.bytes in a proxy: the upstream brokers hold its groups, offsets "
                    "and transactions.",
                    settings.name));
  }
  if (settings.limits.cluster_produce.limit || settings.limits.cluster_fetch.limit) {
    return invalid_config(
        fmt::format("Tenant {0} cannot have max.cluster.{1}.bytes.per.second in a proxy, which does not know the "
                    "traffic of other proxies. Use max.{1}.bytes.per.second, which applies to each proxy.",
                    settings.name, settings.limits.cluster_produce.limit ? "produce" : "fetch"));
  }
  return {};
}

}  // namespace muir::server
