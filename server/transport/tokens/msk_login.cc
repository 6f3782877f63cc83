#include "server/transport/tokens/msk_login.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/config/keys/client_keys.h"
#include "storage/stores/cloud/aws_credentials.h"
#include "storage/stores/cloud/signatures.h"
#include "wire/codec/base64.h"

namespace muir::server {
namespace {

constexpr std::int64_t kMskTokenSeconds = 900;
constexpr std::pair<const char*, const char*> kMskRoleOptions[] = {
    {"awsRoleArn", "RoleArn"}, {"awsRoleSessionName", "RoleSessionName"}, {"awsRoleExternalId", "ExternalId"}};
// The last four have no effect: sasl.login.retry.* applies, and no other identity is ever tried.
constexpr std::string_view kMskOptions[] = {"awsProfileName",         "awsRoleArn",          "awsRoleSessionName",
                                            "awsRoleExternalId",      "awsRoleAccessKeyId",  "awsStsRegion",
                                            "awsRoleSecretAccessKey", "awsRoleSessionToken", "awsDebugCreds",
                                            "awsMaxRetries",          "awsMaxBackOffTimeMs", "awsAddDefaultProviders"};

// Returns the region of a broker such as b-1.demo.abc.c2.kafka.eu-west-1.amazonaws.com, or else `otherwise`.
std::string msk_region_of(std::string_view host, const std::string& otherwise) {
  constexpr std::string_view kDomain = ".amazonaws.com";
  if (host.ends_with(".cn")) host.remove_suffix(3);
  if (!host.ends_with(kDomain)) return otherwise;
  host.remove_suffix(kDomain.size());
  const std::string_view region = host.substr(host.rfind('.') + 1);
  host.remove_suffix(region.size());
  const bool is_broker = host.ends_with(".kafka.") || host.ends_with(".kafka-serverless.");
  return is_broker && storage::is_word_with(region, "-") ? std::string(region) : otherwise;
}

std::chrono::seconds msk_lifetime(std::int64_t remaining_ms) {
  return std::chrono::seconds(std::clamp<std::int64_t>(remaining_ms / 1000, 1, kMskTokenSeconds));
}

std::string sign_msk_token(const storage::CloudCredentials& credentials, const std::string& region) {
  const storage::SigV4Signer signer{credentials, region, "kafka-cluster", system_clock().wall_ms()};
  const std::string host = fmt::format("kafka.{}.amazonaws.com", region);
  storage::CloudRequest request;
  request.headers["host"] = host;
  request.query = {{"Action", "kafka-cluster:Connect"},
                   {"X-Amz-Algorithm", "AWS4-HMAC-SHA256"},
                   {"X-Amz-Credential", credentials.id + "/" + signer.scope()},
                   {"X-Amz-Date", signer.timestamp()},
                   {"X-Amz-Expires", std::to_string(msk_lifetime(credentials.expires_ms - signer.now_ms).count())},
                   {"X-Amz-SignedHeaders", "host"}};
  if (!credentials.token.empty()) request.query["X-Amz-Security-Token"] = credentials.token;
  const std::string url = fmt::format("https://{}/?{}&X-Amz-Signature={}&User-Agent=muir", host,
                                      storage::query_of(request.query), signer.signature_of(request));
  std::string token = wire::to_base64(muir::as_bytes(url));
  std::ranges::replace(token, '+', '-');
  std::ranges::replace(token, '/', '_');
  std::erase(token, '=');
  return token;
}

storage::AwsIdentity msk_identity(const ClientKeys& options) {
  storage::AwsIdentity identity;
  identity.profile = options.text("awsProfileName", "");
  identity.keys = {options.text("awsRoleAccessKeyId", ""), options.text("awsRoleSecretAccessKey", ""),
                   options.text("awsRoleSessionToken", "")};
  for (const auto& [option, parameter] : kMskRoleOptions)
    if (const auto value = options.optional(option)) identity.role[parameter] = *value;
  return identity;
}

}  // namespace

ConfigMap with_msk_as_oauth(ConfigMap keys) {
  constexpr std::string_view kModule = "software.amazon.msk.auth.iam.IAMLoginModule";
  if (ClientKeys{keys}.optional("sasl.mechanism") != "AWS_MSK_IAM") return keys;
  keys["sasl.mechanism"] = "OAUTHBEARER";
  keys["sasl.login.callback.handler.class"] = kMskLoginHandler;
  std::string& line = keys["sasl.jaas.config"];
  if (const std::size_t at = line.find(kModule); at != std::string::npos)
    line.replace(at, kModule.size(), "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule");
  return keys;
}

ConfigResult<TokenSettings> read_msk_login_handler(const ConfigMap& options) {
  for (const auto& [name, value] : options) {
    if (std::ranges::count(kMskOptions, name) == 0)
      return invalid_config(fmt::format("{} in sasl.jaas.config is not supported for the IAM of MSK", name));
  }
  const ClientKeys from{options};
  const storage::AwsIdentity identity = msk_identity(from);
  if (identity.keys.id.empty() != identity.keys.secret.empty())
    return invalid_config("sasl.jaas.config needs both awsRoleAccessKeyId and awsRoleSecretAccessKey, or neither");
  if (!identity.role.contains("RoleArn") && (!identity.role.empty() || !identity.keys.id.empty()))
    return invalid_config("sasl.jaas.config has options of a role, but no awsRoleArn");
  if (const auto region = from.optional("awsStsRegion"); region && !storage::is_word_with(*region, "-"))
    return invalid_config("awsStsRegion in sasl.jaas.config is not the name of a region");
  TokenSettings settings;
  settings.msk_options = options;
  return settings;
}

TokenResult request_msk_token(const ConfigMap& options, const std::stop_token& stop) {
  const auto transport = storage::CloudTransport::open({});
  if (!transport) return transport.error().message;
  const std::stop_callback cancel(stop, [&transport] { (*transport)->cancellation().request_stop(); });
  const ClientKeys from{options};
  const std::string region = storage::default_aws_region();
  std::string sts_region = from.optional("awsStsRegion").value_or(region);
  if (sts_region == "aws-global") sts_region = "us-east-1";
  const auto credentials = storage::aws_credential_source(msk_identity(from), sts_region)(**transport);
  if (!credentials) return credentials.error().message;
  const auto for_host = [keys = *credentials, region](std::string_view host) {
    return sign_msk_token(keys, msk_region_of(host, region));
  };
  return IssuedToken{for_host(""), msk_lifetime((credentials->expires_ms - system_clock().wall_ms()) / 2), for_host};
}

}  // namespace muir::server
