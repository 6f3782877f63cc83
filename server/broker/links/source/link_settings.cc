#include "server/broker/links/source/link_settings.h"

#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

#include "server/config/files/config_text.h"
#include "server/config/files/settings_file.h"
#include "server/config/keys/client_keys.h"
#include "server/config/keys/endpoint.h"
#include "server/config/keys/key_values.h"
#include "server/metadata/links/link_record.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "server/transport/tokens/token_keys.h"
#include "wire/base/closest_name.h"

namespace muir::server {
namespace {

constexpr std::string_view kOfSource = "source.";

std::span<const ConfigKey> link_keys() {
  using enum ConfigType;
  using enum Importance;
  static constexpr ConfigKey kKeys[] = {
      {"acls.enable", BOOLEAN, "true", any_value(), MEDIUM},
      {"groups", STRING, "", any_value(), MEDIUM},
      {"groups.exclude", STRING, "", any_value(), MEDIUM},
      {"max.bytes.per.second", LONG, "0", between(0, 1e12), MEDIUM},
      {"max.state.bytes", LONG, "268435456", between(1, 1e12), LOW},
      {"quotas.enable", BOOLEAN, "true", any_value(), MEDIUM},
      {"refresh.interval.ms", INT, "5000", between(100, 3'600'000), LOW},
      {"replication.factor", SHORT, "-1", at_least(-1), MEDIUM},
      {"source.bootstrap.servers", LIST, "", any_value(), HIGH},
      {"source.sasl.jaas.config", PASSWORD, kNull, any_value(), MEDIUM},
      {"source.sasl.kerberos.service.name", STRING, kNull, any_value(), MEDIUM},
      {"source.sasl.mechanism", STRING, kNull, any_value(), MEDIUM},
      {"source.secrets.file", STRING, "", any_value(), MEDIUM},
      {"source.security.protocol", STRING, "PLAINTEXT", one_of_ignoring_case("PLAINTEXT,SSL,SASL_PLAINTEXT,SASL_SSL"),
       HIGH},
      {"source.ssl.cipher.suites", STRING, kNull, any_value(), LOW},
      {"source.ssl.enabled.protocols", STRING, kNull, any_value(), LOW},
      {"source.ssl.endpoint.identification.algorithm", STRING, "https", any_value(), MEDIUM},
      {"source.ssl.key.password", PASSWORD, kNull, any_value(), MEDIUM},
      {"source.ssl.keystore.certificate.chain", PASSWORD, kNull, any_value(), MEDIUM},
      {"source.ssl.keystore.key", PASSWORD, kNull, any_value(), MEDIUM},
      {"source.ssl.keystore.location", STRING, kNull, any_value(), MEDIUM},
      {"source.ssl.keystore.password", PASSWORD, kNull, any_value(), MEDIUM},
      {"source.ssl.keystore.type", STRING, kNull, any_value(), MEDIUM},
      {"source.ssl.protocol", STRING, kNull, any_value(), LOW},
      {"source.ssl.truststore.certificates", PASSWORD, kNull, any_value(), MEDIUM},
      {"source.ssl.truststore.location", STRING, kNull, any_value(), MEDIUM},
      {"source.ssl.truststore.password", PASSWORD, kNull, any_value(), MEDIUM},
      {"source.ssl.truststore.type", STRING, kNull, any_value(), MEDIUM},
      {"source.tenant", STRING, "", any_value(), MEDIUM},
      {"standby", BOOLEAN, "false", any_value(), MEDIUM},  // is_standby() has the default.
      {"switch.step.delay.ms", INT, "0", between(0, 600'000), LOW},
      {"tenant", STRING, "", any_value(), MEDIUM},
      {"tenants.enable", BOOLEAN, "false", any_value(), MEDIUM},
      {"topics", STRING, "", any_value(), MEDIUM},
      {"topics.delete.enable", BOOLEAN, "true", any_value(), MEDIUM},
      {"topics.exclude", STRING, "", any_value(), MEDIUM},
      {"transactional.ids", STRING, "", any_value(), MEDIUM},
      {"transactional.ids.exclude", STRING, "", any_value(), MEDIUM},
  };
  return kKeys;
}

const ConfigKey* find_link_key(std::string_view name) {
  for (const ConfigKey& key : link_keys())
    if (key.name == name) return &key;
  return name.starts_with(kOfSource) ? find_login_key(name.substr(kOfSource.size())) : nullptr;
}

LinkError unknown_link_key(const std::string& name) {
  std::vector<std::string> names;
  for (const ConfigKey& key : link_keys()) names.emplace_back(key.name);
  for (const ConfigKey& key : token_login_keys()) names.push_back(fmt::format("{}{}", kOfSource, key.name));
  const std::vector<std::string_view> views(names.begin(), names.end());
  auto closest = closest_name(name, views);
  if (!closest) closest = closest_name(std::string(kOfSource) + name, views);
  return {fmt::format("A link has no setting {}{}.", name, closest ? fmt::format(" (did you mean {}?)", *closest) : ""),
          true};
}

// Splits at the commas that are not in the braces of a repetition.
std::vector<std::string> split_patterns(std::string_view list) {
  std::vector<std::string> patterns(1);
  bool is_in_braces = false;
  for (const char letter : list) {
    if (letter == '{' || letter == '}') is_in_braces = letter == '{';
    if (letter == ',' && !is_in_braces) {
      patterns.emplace_back();
    } else {
      patterns.back() += letter;
    }
  }
  return patterns;
}

LinkResult<std::shared_ptr<const re2::RE2>> read_patterns(const ConfigMap& settings, const std::string& key) {
  constexpr std::size_t kListBytesMax = 30'000;
  constexpr std::int64_t kMemoryMax = 2 << 20;
  const std::string list = ClientKeys{settings}.text(key, "");
  if (trim(list).empty()) return std::shared_ptr<const re2::RE2>();
  if (list.size() > kListBytesMax) return LinkError{fmt::format("{} may have {} bytes.", key, kListBytesMax), true};
  std::vector<std::string> patterns = split_patterns(list);
  for (std::string& pattern : patterns) pattern = fmt::format("(?:{})", trim(pattern));
  re2::RE2::Options options(re2::RE2::Quiet);
  options.set_max_mem(kMemoryMax);
  options.set_dot_nl(true);
  auto all = std::make_shared<const re2::RE2>(join(patterns, "|"), options);
  if (all->ok()) return all;
  return LinkError{fmt::format("{} must be regular expressions, separated by commas: {}", key, all->error()), true};
}

LinkResult<> read_source_settings(const KeyValues& values, LinkSettings& link) {
  const auto servers = parse_bootstrap_servers(values.list("source.bootstrap.servers"));
  if (!servers || servers->empty())
    return LinkError{"source.bootstrap.servers must name brokers as HOST:PORT, separated by commas.", true};
  for (const QuorumAddress& server : *servers) link.bootstrap.push_back({server.host, server.port});
  const std::string protocol = to_upper(values.text("source.security.protocol"));
  link.has_tls = protocol.ends_with("SSL");
  link.has_sasl = protocol.starts_with("SASL");
  // Without it, the login would be that of the broker's own JAAS file.
  if (link.has_sasl && link.secrets_file.empty() && !ClientKeys{link.client_keys}.optional("sasl.jaas.config"))
    return LinkError{fmt::format("source.sasl.jaas.config is missing: {} needs it.", protocol), true};
  return {};
}

LinkResult<> check_link_tenants(const LinkSettings& link) {
  if (!link.source_tenant.empty() && link.source_tenant != link.tenant)
    return LinkError{"A tenant keeps its name when it moves: tenant must equal source.tenant.", true};
  if (!link.source_tenant.empty() && !(link.copies_acls && link.copies_quotas))
    return LinkError{"A tenant moves with its ACLs and quotas: remove acls.enable and quotas.enable.", true};
  if (link.tenant.empty()) return {};
  if (const auto named = check_tenant_name(link.tenant); !named) return LinkError{named.error().message, true};
  return {};
}

}  // namespace

LinkResult<LinkFilter> LinkFilter::read(const ConfigMap& settings, const std::string& key) {
  const auto included = read_patterns(settings, key);
  if (!included) return included.error();
  const auto excluded = read_patterns(settings, key + ".exclude");
  if (!excluded) return excluded.error();
  LinkFilter filter;
  filter.included_ = *included;
  filter.excluded_ = *excluded;
  return filter;
}

bool LinkFilter::matches(std::string_view name) const {
  return (!included_ || re2::RE2::FullMatch(name, *included_)) && !(excluded_ && re2::RE2::FullMatch(name, *excluded_));
}

LinkResult<LinkSettings> LinkSettings::read(const ConfigMap& settings) {
  LinkSettings link;
  for (const auto& [name, value] : settings) {
    const ConfigKey* const key = find_link_key(name);
    if (key == nullptr) return unknown_link_key(name);
    if (const auto parsed = parse_value(*key, value); !parsed) return LinkError{parsed.error().message, true};
    if (name.starts_with("source.ssl.") || name.starts_with("source.sasl."))
      link.client_keys[name.substr(kOfSource.size())] = trim(value);
  }
  const auto values = KeyValues::parse(link_keys(), settings);
  if (!values) return LinkError{values.error().message, true};
  link.tenant = values->text("tenant");
  link.source_tenant = values->text("source.tenant");
  link.bytes_per_second_max = values->int64("max.bytes.per.second");
  link.state_bytes_max = values->int64("max.state.bytes");
  link.replication_factor = values->int16("replication.factor");
  link.secrets_file = values->text("source.secrets.file");
  link.copies_acls = values->boolean("acls.enable");
  link.copies_quotas = values->boolean("quotas.enable");
  link.deletes_topics = settings.contains("topics.delete.enable") ? values->boolean("topics.delete.enable")
                                                                  : !is_standby({.settings = settings});
  link.refresh_interval = values->milliseconds("refresh.interval.ms");
  link.step_delay = values->milliseconds("switch.step.delay.ms");
  if (link.replication_factor == 0) return LinkError{"replication.factor must be at least 1.", true};
  if (values->boolean("tenants.enable") && !link.tenant.empty())
    return LinkError{"A link carries either one tenant or all of them.", true};
  if (const auto source = read_source_settings(*values, link); !source) return source.error();
  if (const auto checked = check_link_tenants(link); !checked) return checked.error();
  for (const auto& [key, filter] : {std::pair("topics", &link.topics), std::pair("groups", &link.groups),
                                    std::pair("transactional.ids", &link.transactional_ids)}) {
    auto parsed = LinkFilter::read(settings, key);
    if (!parsed) return parsed.error();
    *filter = std::move(*parsed);
  }
  return link;
}

// The messages do not quote the file.
LinkResult<> LinkSettings::add_secrets_of_file() {
  if (secrets_file.empty()) return {};
  const auto file = read_settings_file(secrets_file);
  if (!file) return LinkError{"The broker cannot use source.secrets.file: " + file.error().message, true};
  for (const auto& [name, value] : file->keys) {
    const ConfigKey* const key = find_link_key(std::string(kOfSource) + name);
    if (key != nullptr && key->sensitive()) client_keys[name] = trim(value);
  }
  if (!has_sasl || ClientKeys{client_keys}.optional("sasl.jaas.config")) return {};
  return LinkError{fmt::format("{} has no sasl.jaas.config.", secrets_file), true};
}

ConfigMap without_secrets(const ConfigMap& settings) {
  ConfigMap shown = settings;
  for (auto& [name, value] : shown) {
    const ConfigKey* const key = find_link_key(name);
    if (key == nullptr || key->sensitive()) value = "[hidden]";
  }
  return shown;
}

}  // namespace muir::server
