#include "server/broker/links/source/link_access.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/broker/links/source/link_settings.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/client_keys.h"
#include "server/config/listeners/client_login.h"
#include "server/config/listeners/strimzi_options.h"
#include "server/transport/tokens/login_handlers.h"
#include "server/transport/tokens/msk_login.h"

namespace muir::server {
namespace {

std::string shortest_url(std::string url) {
  if (url.starts_with("file:///")) url.erase(url.find('/'), 2);
  return url;
}

LinkResult<> check_link_url(const BrokerConfig& broker, std::string_view key, const std::string& url) {
  const auto allowed = split_list(broker.value("muir.links.allowed.urls").value_or(""));
  if (std::ranges::count(allowed, shortest_url(url), shortest_url) > 0) return {};
  return LinkError{
      fmt::format("The value of {} is not allowed. Add its URL to muir.links.allowed.urls on each broker.", key), true};
}

// Strimzi's handler prefers the environment of the process, which has the broker's own login.
LinkResult<> check_strimzi_access(const BrokerConfig& broker, const ClientKeys& options) {
  StrimziOptions of_process{ConfigMap()};
  for (const std::string name :
       {"oauth.access.token", "oauth.access.token.location", "oauth.client.secret", "oauth.client.assertion",
        "oauth.client.assertion.location", "oauth.token.endpoint.uri"}) {
    if (of_process.text(name))
      return LinkError{fmt::format("The broker's environment overrides {}. Use Kafka's login handler.", name), true};
    const auto value = options.optional(name);
    const bool is_file = name.ends_with(".location");
    if (!value || !(is_file || name.ends_with(".uri"))) continue;
    if (auto allowed = check_link_url(broker, name, is_file ? "file:" + *value : *value); !allowed) return allowed;
  }
  return {};
}

LinkResult<> check_aws_access(const BrokerConfig& broker, const ClientKeys& options) {
  if (options.optional("awsRoleAccessKeyId") && !options.optional("awsProfileName")) return {};
  if (to_lower(trim(broker.value("muir.links.aws.credentials.enable").value_or(""))) == "true") return {};
  return LinkError{
      "The link would use the AWS credentials of the brokers. Set muir.links.aws.credentials.enable=true on each "
      "broker, or give the link awsRoleArn, awsRoleAccessKeyId and awsRoleSecretAccessKey.",
      true};
}

}  // namespace

LinkResult<> check_link_access(const BrokerConfig& broker, const ConfigMap& settings) {
  auto read = LinkSettings::read(settings);
  if (!read) return read.error();
  if (!read->secrets_file.empty()) {
    if (auto allowed = check_link_url(broker, "source.secrets.file", "file:" + read->secrets_file); !allowed)
      return allowed;
  }
  if (auto added = read->add_secrets_of_file(); !added || !read->has_sasl) return added;
  const ConfigMap keys = with_msk_as_oauth(read->client_keys);
  const auto login = read_client_login(keys, {});
  if (!login) return LinkError{"The login for the source is not valid: " + login.error().message, true};
  if (login->mechanism != "OAUTHBEARER") return {};
  const auto handler = ClientKeys{keys}.optional("sasl.login.callback.handler.class");
  if (handler == kMskLoginHandler) return check_aws_access(broker, ClientKeys{login->token_options});
  if (handler == kStrimziLoginHandler) return check_strimzi_access(broker, ClientKeys{login->token_options});
  const auto url = ClientKeys{keys}.optional("sasl.oauthbearer.token.endpoint.url");
  return url ? check_link_url(broker, "source.sasl.oauthbearer.token.endpoint.url", *url) : LinkResult<>();
}

}  // namespace muir::server
