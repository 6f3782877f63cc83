#include "server/cli/target/client_properties.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "server/client/connection/quoted_value.h"
#include "server/config/files/config_text.h"
#include "server/config/files/file_letters.h"
#include "server/config/files/properties.h"
#include "server/config/files/repeated_keys.h"
#include "server/config/files/settings_file.h"
#include "server/config/keys/client_keys.h"
#include "wire/base/java_integer.h"
#include "wire/base/read_file.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

constexpr std::pair<std::string_view, std::string_view> kJavaNames[] = {{"metadata.broker.list", "bootstrap.servers"},
                                                                        {"sasl.mechanisms", "sasl.mechanism"},
                                                                        {"compression.codec", "compression.type"},
                                                                        {"request.required.acks", "acks"},
                                                                        {"message.timeout.ms", "delivery.timeout.ms"}};

constexpr const char* kHostCheckKey = "ssl.endpoint.identification.algorithm";
constexpr const char* kTlsKeys[] = {"ssl.cipher.suites",
                                    "ssl.enabled.protocols",
                                    kHostCheckKey,
                                    "ssl.key.password",
                                    "ssl.keystore.certificate.chain",
                                    "ssl.keystore.key",
                                    "ssl.keystore.location",
                                    "ssl.keystore.password",
                                    "ssl.keystore.type",
                                    "ssl.protocol",
                                    "ssl.truststore.certificates",
                                    "ssl.truststore.location",
                                    "ssl.truststore.password",
                                    "ssl.truststore.type"};
constexpr const char* kTokenKeys[] = {"sasl.login.callback.handler.class",
                                      "sasl.login.connect.timeout.ms",
                                      "sasl.login.read.timeout.ms",
                                      "sasl.login.refresh.buffer.seconds",
                                      "sasl.login.refresh.min.period.seconds",
                                      "sasl.login.refresh.window.factor",
                                      "sasl.login.refresh.window.jitter",
                                      "sasl.login.retry.backoff.max.ms",
                                      "sasl.login.retry.backoff.ms",
                                      "sasl.oauthbearer.assertion.file",
                                      "sasl.oauthbearer.client.credentials.client.id",
                                      "sasl.oauthbearer.client.credentials.client.secret",
                                      "sasl.oauthbearer.header.urlencode",
                                      "sasl.oauthbearer.jwt.retriever.class",
                                      "sasl.oauthbearer.scope",
                                      "sasl.oauthbearer.token.endpoint.url"};

std::string java_name(std::string_view key) {
  // kcat gives the settings of topics this prefix.
  if (key.starts_with("topic.") && !key.starts_with("topic.metadata.")) key.remove_prefix(key.find('.') + 1);
  for (const auto& [other, name] : kJavaNames)
    if (key == other) return std::string(name);
  return std::string(key);
}

// A line of a secret whose continuation mark is missing is also read as a key, and must not be printed.
bool looks_like_key(const std::string& key) {
  constexpr std::size_t kKeyBytesMax = 80;
  const auto is_usual = [](unsigned char c) { return std::isalpha(c) != 0 || c == '.' || c == '_' || c == '-'; };
  return key.size() <= kKeyBytesMax && std::ranges::all_of(key, is_usual) &&
         (key.find_first_of("._") != std::string::npos || is_public_client_key(key));
}

}  // namespace

bool is_public_client_key(std::string_view key) {
  constexpr std::string_view kEndings[] = {".servers",     ".list",     ".protocol", ".protocols", ".mechanism",
                                           ".mechanisms",  ".type",     ".location", ".algorithm", ".suites",
                                           ".id",          ".ms",       ".class",    ".level",     ".reset",
                                           ".idempotence", ".username", ".name",     ".source"};
  return key == "acks" || key == "retries" || key == "partitioner" || key == "debug" ||
         std::ranges::any_of(kEndings, [&](std::string_view ending) { return key.ends_with(ending); });
}

ClientResult<> ClientProperties::add_java_file(const std::string& file) {
  const FileText text = read_named_file(file);
  if (!text) return client_error(text.error().message);
  const auto given = read_settings_text(file, *text);
  if (!given) return client_error(file + ": " + given.error().message);
  warnings_.insert(warnings_.end(), given->warnings.begin(), given->warnings.end());
  note_file(file, *text);
  add(given->keys);
  for (const auto& [key, value] : given->keys)
    if (key.starts_with("config.providers") || key == "muir.properties.encoding") taken_.insert(key);
  return {};
}

ClientResult<> ClientProperties::add_kcat_file(const std::string& file) {
  const FileText text = read_named_file(file);
  if (!text) return client_error(text.error().message);
  const std::string escaped = with_backslash_before("\\", *text);
  auto keys = parse_properties(escaped, TextEncoding::utf_8);
  if (!keys) return client_error(file + ": " + keys.error().message);
  if (const auto checked = check_byte_order_mark(*keys); !checked)
    return client_error(file + ": " + checked.error().message);
  note_file(file, escaped);
  add(*keys);
  return {};
}

void ClientProperties::note_file(const std::string& file, const std::string& text) {
  origin_ += (origin_.empty() ? "" : ", ") + file;
  for (const RepeatedKey& repeated : find_repeated_keys(text))
    if (looks_like_key(repeated.key)) warn(file + ": " + repeated.to_string());
}

void ClientProperties::add(const ConfigMap& keys) {
  for (const auto& [given, text] : keys) {
    const std::string key = java_name(given);
    std::string_view value = trim(text);
    if (const auto inner = without_quotes(value); inner && looks_like_key(key)) {
      const bool is_removed = is_public_client_key(key) || key.ends_with(".url") || key == "sasl.jaas.config";
      warn(fmt::format("The value of {} is in quotes. {}", key,
                       is_removed ? "They are left out here, but Kafka's clients read them as a part of the value."
                                  : "They count as a part of the value."));
      if (is_removed) value = *inner;
    }
    keys_[key != given && keys.contains(key) ? given : key] = value;
  }
}

void ClientProperties::add_defaults(const ClientProperties& defaults) {
  const bool has_own_user = keys_.contains("sasl.username");
  for (const auto& entry : defaults.keys_)
    if (!has_own_user || entry.first != "sasl.jaas.config") keys_.insert(entry);
  taken_.insert(defaults.taken_.begin(), defaults.taken_.end());
  warnings_.insert(warnings_.end(), defaults.warnings_.begin(), defaults.warnings_.end());
  origin_ += (origin_.empty() ? "" : ", ") + defaults.origin_;
}

std::optional<std::string> ClientProperties::take(const std::string& key) {
  taken_.insert(key);
  return ClientKeys{keys_}.optional(key);
}

ClientResult<std::optional<std::chrono::milliseconds>> ClientProperties::take_duration(const std::string& key) {
  const auto text = take(key);
  if (!text) return std::optional<std::chrono::milliseconds>();
  const std::int32_t value = parse_number<std::int32_t>(*text).value_or(-1);
  if (value < 0) return client_error(fmt::format("{} must be a number of milliseconds, not '{}'", key, *text));
  // For librdkafka, 0 means no limit.
  return std::optional(std::chrono::milliseconds(value == 0 ? std::numeric_limits<std::int32_t>::max() : value));
}

std::optional<std::string> ClientProperties::take_one_of(const std::string& key,
                                                         std::initializer_list<std::string_view> values) {
  std::string value = to_lower(ClientKeys{keys_}.text(key, ""));
  if (std::ranges::find(values, std::string_view(value)) == values.end()) return std::nullopt;
  taken_.insert(key);
  return value;
}

ClientResult<> ClientProperties::translate_tls(ConfigMap& keys) {
  struct PemFile {
    std::string key, store, content;
  };
  for (const PemFile& pem : {PemFile{"ssl.ca.location", "ssl.truststore", ".certificates"},
                             PemFile{"ssl.certificate.location", "ssl.keystore", ".certificate.chain"},
                             PemFile{"ssl.key.location", "ssl.keystore", ".key"}}) {
    if (keys.contains(pem.store + ".location") || keys.contains(pem.store + pem.content)) continue;
    const auto file = take(pem.key);
    if (!file || *file == "probe") continue;
    const FileText text = read_named_file(*file);
    if (!text) return client_error(pem.key + ": " + text.error().message);
    keys[pem.store + ".type"] = "PEM";
    keys[pem.store + pem.content] = *text;
  }
  if (take_one_of(kHostCheckKey, {"none"})) keys[kHostCheckKey] = "";
  taken_.insert(std::begin(kTlsKeys), std::end(kTlsKeys));
  return {};
}

void ClientProperties::translate_login(ConfigMap& keys) {
  const std::string mechanism = take("sasl.mechanism").value_or("GSSAPI");
  if (mechanism == "GSSAPI") taken_.insert("sasl.kerberos.service.name");
  if (mechanism == "OAUTHBEARER" || mechanism == "AWS_MSK_IAM")
    taken_.insert(std::begin(kTokenKeys), std::end(kTokenKeys));
  if (ClientKeys{keys_}.text("sasl.client.callback.handler.class", "").starts_with("software.amazon.msk."))
    taken_.insert("sasl.client.callback.handler.class");
  if (take("sasl.jaas.config") || (mechanism != "PLAIN" && !mechanism.starts_with("SCRAM-"))) return;
  const auto user = take("sasl.username");
  if (!user) return;
  keys["sasl.jaas.config"] =
      fmt::format(R"(org.apache.kafka.common.security.{}LoginModule required username="{}" password="{}";)",
                  mechanism == "PLAIN" ? "plain.Plain" : "scram.Scram", with_backslash_before("\\\"", *user),
                  with_backslash_before("\\\"", take("sasl.password").value_or("")));
}

ClientResult<ConfigMap> ClientProperties::translate_security() {
  ConfigMap keys = keys_;
  const std::string protocol = to_upper(take("security.protocol").value_or(""));
  if (protocol.ends_with("SSL"))
    if (const auto translated = translate_tls(keys); !translated) return translated.error();
  if (protocol.starts_with("SASL_")) translate_login(keys);
  return keys;
}

ClientResult<ConfigMap> ClientProperties::take_security_keys() {
  const auto keys = translate_security();
  if (!keys) return keys.error();
  ConfigMap used;
  const auto keep = [&](const char* key) {
    if (taken_.contains(key) && keys->contains(key)) used[key] = keys->at(key);
  };
  for (const char* key : {"security.protocol", "sasl.mechanism", "sasl.jaas.config", "sasl.kerberos.service.name"})
    keep(key);
  std::ranges::for_each(kTlsKeys, keep);
  std::ranges::for_each(kTokenKeys, keep);
  return used;
}

ClientResult<ClientConfig> ClientProperties::take_security() {
  const auto keys = translate_security();
  if (!keys) return keys.error();
  auto config = client_config_of(*keys, origin_.empty() ? "-X" : origin_);
  if (config) warnings_.insert(warnings_.end(), config->warnings.begin(), config->warnings.end());
  return config;
}

std::vector<std::string> ClientProperties::warnings() const {
  std::vector<std::string> all = warnings_, unused;
  std::size_t unnamed = 0;
  std::string hint;
  for (const auto& [key, value] : keys_) {
    if (taken_.contains(key)) continue;
    if (looks_like_key(key))
      unused.push_back(key);
    else
      ++unnamed;
    if (key.starts_with("ssl.") || key.starts_with("sasl."))
      hint = fmt::format(" (security.protocol is {})", ClientKeys{keys_}.text("security.protocol", "not set"));
  }
  if (unnamed > 0) unused.push_back(fmt::format("{} line{} without a known key", unnamed, unnamed > 1 ? "s" : ""));
  if (!unused.empty()) all.push_back("These settings have no effect on this command: " + join(unused, ", ") + hint);
  return all;
}

}  // namespace muir::server
