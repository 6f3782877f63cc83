#include "server/config/listeners/strimzi_options.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

#include "server/config/files/config_text.h"
#include "server/config/files/login_config_file.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

std::chrono::seconds read_strimzi_timeout(StrimziOptions& options, std::string_view name) {
  constexpr std::int32_t kSecondsDefault = 60;
  const std::int32_t seconds = options.number(name, kSecondsDefault);
  return std::chrono::seconds(seconds > 0 ? seconds : kSecondsDefault);
}

auth::TlsSettings::Store read_strimzi_truststore(StrimziOptions& options) {
  auth::TlsSettings::Store store{to_upper(options.text("oauth.ssl.truststore.type").value_or("PKCS12")),
                                 options.text("oauth.ssl.truststore.location"),
                                 options.text("oauth.ssl.truststore.password"),
                                 options.text("oauth.ssl.truststore.certificates")};
  if (store.type == "PEM") {
    store.password.reset();
  } else if (std::exchange(store.certificates, std::nullopt) && !store.location) {
    options.reject("oauth.ssl.truststore.certificates", "needs oauth.ssl.truststore.type=PEM");
  }
  if (store.certificates) store.location.reset();
  if (store.location || store.certificates) return store;
  auto of_jvm = options.property("javax.net.ssl.trustStore");
  if (!of_jvm) return {};
  return {to_upper(options.property("javax.net.ssl.trustStoreType").value_or("PKCS12")), std::move(of_jvm),
          options.property("javax.net.ssl.trustStorePassword"), std::nullopt};
}

}  // namespace

StrimziOptions::StrimziOptions(ConfigMap given)
    : given_(std::move(given)), properties_(jvm_properties(jvm_options_of_process())) {}

std::optional<std::string> StrimziOptions::property(std::string_view name) const {
  const auto at = properties_.find(name);
  return at == properties_.end() ? std::nullopt : std::optional(at->second);
}

std::optional<std::string> StrimziOptions::text(std::string_view name) { return look_up(deciding_name(name)); }

std::string StrimziOptions::deciding_name(std::string_view name) {
  constexpr std::string_view kPrefix = "oauth.";
  if (preferred_prefix_.empty() || !name.starts_with(kPrefix)) return std::string(name);
  const std::string preferred = preferred_prefix_ + std::string(name.substr(kPrefix.size()));
  return look_up(preferred) ? preferred : std::string(name);
}

std::optional<std::string> StrimziOptions::look_up(std::string_view name) {
  const std::string key(name);
  if (const auto value = property(name)) {
    origins_[key] = "a system property";
    return found_[key] = *value;
  }
  std::string upper = to_upper(name);
  std::ranges::replace(upper, '.', '_');
  for (const std::string& variable : {upper, key}) {
    const char* const value = std::getenv(variable.c_str());
    if (value == nullptr) continue;
    origins_[key] = "the variable " + variable;
    return found_[key] = value;
  }
  const auto at = given_.find(name);
  if (at == given_.end()) return std::nullopt;
  return found_[key] = at->second;
}

bool StrimziOptions::flag(std::string_view name, bool fallback) {
  const auto value = text(name);
  if (!value) return fallback;
  const std::string word = to_lower(*value);
  if (word == "true" || word == "yes" || word == "y" || word == "1") return true;
  if (word != "false" && word != "no" && word != "n" && word != "0") reject(name, "must be true or false");
  return false;
}

std::int32_t StrimziOptions::number(std::string_view name, std::int32_t fallback) {
  const auto value = text(name);
  if (!value) return fallback;
  const auto parsed = parse_number<std::int32_t>(*value);
  if (!parsed) reject(name, "must be an integer of 32 bits");
  return parsed.value_or(fallback);
}

std::optional<std::string> StrimziOptions::url(std::string_view name) {
  auto value = text(name);
  if (value && !re2::RE2::FullMatch(*value, R"((?i:https?)://[\w.:\[\]-]+([/?][!-~]*)?)"))
    reject(name, "must be an http: or https: URL without a user or password");
  return value;
}

void StrimziOptions::reject(std::string_view name, std::string_view why) {
  if (!problem_.empty()) return;
  const std::string key = deciding_name(name);
  const auto origin = origins_.find(key);
  problem_ = fmt::format("{}{} {}", key, origin == origins_.end() ? "" : " (from " + origin->second + ")", why);
}

StrimziHttpSettings read_strimzi_http(StrimziOptions& options) {
  StrimziHttpSettings http;
  http.truststore = read_strimzi_truststore(options);
  http.checks_host_name = options.text("oauth.ssl.endpoint.identification.algorithm") != "";
  http.sends_accept_header = options.flag("oauth.include.accept.header", true);
  http.connect_timeout = read_strimzi_timeout(options, "oauth.connect.timeout.seconds");
  http.read_timeout = read_strimzi_timeout(options, "oauth.read.timeout.seconds");
  http.retries = options.number("oauth.http.retries", 0);
  if (http.retries < 0) options.reject("oauth.http.retries", "must not be negative");
  http.retry_pause = std::chrono::milliseconds(std::max(options.number("oauth.http.retry.pause.millis", 0), 0));
  if (options.text("oauth.ssl.secure.random.implementation"))
    options.reject("oauth.ssl.secure.random.implementation",
                   "is not supported: OpenSSL's generator is used; remove it");
  return http;
}

}  // namespace muir::server
