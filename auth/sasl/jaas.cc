#include "auth/sasl/jaas.h"

#include <algorithm>
#include <utility>

#include "auth/sasl/jaas_tokens.h"
#include "wire/base/text.h"

namespace muir::auth {
namespace {

constexpr std::pair<std::string_view, JaasEntry::Module> kModules[] = {
    {"org.apache.kafka.common.security.plain.PlainLoginModule", JaasEntry::Module::plain},
    {"org.apache.kafka.common.security.scram.ScramLoginModule", JaasEntry::Module::scram},
    {"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule", JaasEntry::Module::oauth_bearer},
    {"com.sun.security.auth.module.Krb5LoginModule", JaasEntry::Module::kerberos},
};
constexpr std::string_view kFlags[] = {"required", "requisite", "sufficient", "optional"};
constexpr std::string_view kSigns = "=;,";

bool is_flag(std::string_view word) {
  return std::ranges::any_of(kFlags, [word](std::string_view flag) { return equals_ignoring_case(flag, word); });
}

bool is_value(const std::optional<JaasToken>& token) {
  return token && (token->is_quoted || kSigns.find(token->text) == std::string_view::npos);
}

}  // namespace

std::optional<JaasEntry::Module> jaas_module_of(std::string_view class_name) {
  for (const auto& [known, module] : kModules)
    if (known == class_name) return module;
  return std::nullopt;
}

std::string read_jaas_options(JaasTokens& tokens, JaasOptions& options) {
  const auto flag = tokens.next();
  if (!flag || !is_flag(flag->text)) return "the login module is not followed by `required`";
  for (;;) {
    const auto name = tokens.next();
    if (!name) return tokens.has_open_quote() ? "a quote is not closed" : "it does not end with a ;";
    if (name->is_sign(';')) return {};
    const auto equals = tokens.next();
    if (!is_value(name) || !equals || !equals->is_sign('='))
      return "an option is not name=value, or its value needs quotes";
    auto value = tokens.next();
    if (!is_value(value)) return "the option " + name->text + " has no value";
    options[name->text] = std::move(value->text);
  }
}

JaasResult parse_jaas(std::string_view text) {
  JaasTokens tokens(text, kSigns);
  const auto name = tokens.next();
  if (!name) return std::string("it names no login module");
  const auto module = jaas_module_of(name->text);
  if (!module) return std::string("its login module is not one of Kafka's, and others are not loaded");
  JaasEntry entry{*module, {}};
  auto problem = read_jaas_options(tokens, entry.options);
  if (!problem.empty()) return problem;
  if (tokens.next()) return std::string("it names more than one login module");
  return entry;
}

}  // namespace muir::auth
