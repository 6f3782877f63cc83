#include "storage/stores/cloud/aws_credentials.h"

#include <fmt/format.h>
#include <strings.h>

#include "storage/stores/cloud/aws_profiles.h"
#include "storage/stores/cloud/aws_region.h"
#include "storage/stores/cloud/cloud_documents.h"
#include "storage/stores/cloud/signatures.h"

namespace muir::storage {
namespace {

constexpr int kChainedRolesMax = 4;
constexpr std::chrono::seconds kInstanceTokenTimeout{2};
constexpr const char* kFullUri = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
constexpr const char* kRelativeUri = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";

bool has_variable(const char* name) { return !cloud_variable(name).empty(); }
bool variable_is(const char* name, const char* value) { return ::strcasecmp(cloud_variable(name).c_str(), value) == 0; }
std::string profile_name() { return cloud_variable("AWS_PROFILE", "default"); }

bool names_credentials(const CloudFields& profile) {
  for (const char* const key :
       {"aws_access_key_id", "aws_secret_access_key", "role_arn", "credential_process", "sso_session", "sso_start_url"})
    if (profile.contains(key)) return true;
  return false;
}

CredentialResult from_environment() {
  if (!has_variable("AWS_ACCESS_KEY_ID") || !has_variable("AWS_SECRET_ACCESS_KEY"))
    return store_rejection("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must both be set");
  return CloudCredentials{cloud_variable("AWS_ACCESS_KEY_ID"), cloud_variable("AWS_SECRET_ACCESS_KEY"),
                          cloud_variable("AWS_SESSION_TOKEN")};
}

CredentialResult keys_of_profile(const std::string& name, const CloudFields& profile) {
  CloudCredentials keys{field_of(profile, "aws_access_key_id"), field_of(profile, "aws_secret_access_key"),
                        field_of(profile, "aws_session_token")};
  if (!keys.id.empty() && !keys.secret.empty()) return keys;
  return store_rejection(fmt::format(
      "the AWS profile {} has neither both keys nor a role; credential_process and single sign-on are not supported",
      name));
}

StoreResult<CloudRequest> container_request() {
  const bool is_relative = has_variable(kRelativeUri);
  const std::string text = is_relative ? cloud_variable("AWS_CONTAINER_SERVICE_ENDPOINT", "http://169.254.170.2") +
                                             cloud_variable(kRelativeUri)
                                       : cloud_variable(kFullUri);
  const auto query_at = text.find('?');
  const auto url = CloudUrl::parse(text.substr(0, query_at));
  if (!url || !is_safe_container_url(*url)) {
    return store_rejection(fmt::format("{} must name an https URL, the loopback interface, or the agent of ECS or EKS",
                                       is_relative ? kRelativeUri : kFullUri));
  }
  return CloudRequest{.url = *url,
                      .escaped_query = query_at == std::string::npos ? "" : text.substr(query_at + 1),
                      .bypasses_proxy = true};
}

// One attempt to get credentials.
class AwsLookup {
 public:
  AwsLookup(CloudTransport& transport, const std::string& region) : transport_(transport), region_(region) {}

  CredentialResult from(AwsProvider provider) {
    switch (provider) {
      case AwsProvider::first_configured:
        return from_first_configured();
      case AwsProvider::environment:
        return from_environment();
      case AwsProvider::web_identity:
        return from_web_identity();
      case AwsProvider::profile:
        return from_profile(profile_name(), 0);
      case AwsProvider::container:
        return from_container();
      case AwsProvider::instance:
        break;
    }
    return from_instance();
  }

  CredentialResult from(const AwsIdentity& identity) {
    if (!identity.profile.empty()) return from_profile(identity.profile, 0);
    auto caller = identity.keys.id.empty() ? from_first_configured() : CredentialResult(identity.keys);
    if (!caller || identity.role.empty()) return caller;
    return assume(identity.role, &*caller);
  }

 private:
  CredentialResult from_first_configured() {
    if (has_variable("AWS_ACCESS_KEY_ID")) return from_environment();
    if (has_variable("AWS_WEB_IDENTITY_TOKEN_FILE")) return from_web_identity();
    auto profiles = read_aws_profiles();
    if (!profiles) return profiles.error();
    const bool is_missing = has_variable("AWS_PROFILE") && !profiles->contains(profile_name());
    if (is_missing || names_credentials((*profiles)[profile_name()])) return from_profile(profile_name(), 0);
    if (has_variable(kRelativeUri) || has_variable(kFullUri)) return from_container();
    return as_last_source(from_instance(CredentialService::guessed),
                          "the shared files, or the container's or instance's service");
  }

  CredentialResult from_web_identity() {
    if (!has_variable("AWS_WEB_IDENTITY_TOKEN_FILE") || !has_variable("AWS_ROLE_ARN"))
      return store_rejection("AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN must both be set");
    return assume_with_token({{"RoleArn", cloud_variable("AWS_ROLE_ARN")}},
                             cloud_variable("AWS_WEB_IDENTITY_TOKEN_FILE"));
  }

  CredentialResult assume_with_token(CloudFields role, const std::string& token_file) {
    const auto token = read_token_file(token_file);
    if (!token) return token.error();
    role["WebIdentityToken"] = *token;
    return assume(std::move(role), nullptr);
  }

  CredentialResult assume(CloudFields role, const CloudCredentials* caller) {
    const AwsRegion region = AwsRegion::named(region_);
    const std::string endpoint = aws_endpoint("sts");
    const auto url = CloudUrl::parse(endpoint.empty() ? region.sts_endpoint() : endpoint);
    if (!url)
      return store_rejection("AWS_ENDPOINT_URL_STS or endpoint_url must have the form http[s]://HOST[:PORT][/PATH]");
    role.emplace("Action", caller == nullptr ? "AssumeRoleWithWebIdentity" : "AssumeRole");
    role.emplace("Version", "2011-06-15");
    role.emplace("RoleSessionName", cloud_variable("AWS_ROLE_SESSION_NAME", "muir"));
    const std::string form = query_of(role);
    CloudRequest request = form_request(*url, form);
    if (caller != nullptr) SigV4Signer{*caller, region.name, "sts", system_clock().wall_ms()}.sign(request);
    return ask_for_credentials(transport_, request, parse_sts_credentials);
  }

  CredentialResult from_profile(const std::string& name, int depth) {
    if (depth > kChainedRolesMax) return store_rejection("the chain of source_profile is too long, or has a cycle");
    const auto profiles = read_aws_profiles();
    if (!profiles) return profiles.error();
    if (!profiles->contains(name)) return store_rejection(fmt::format("the AWS profile {} does not exist", name));
    const CloudFields& profile = profiles->at(name);
    if (!profile.contains("role_arn") || (depth > 0 && profile.contains("aws_access_key_id")))
      return keys_of_profile(name, profile);
    constexpr std::pair<const char*, const char*> kParameters[] = {{"role_arn", "RoleArn"},
                                                                   {"role_session_name", "RoleSessionName"},
                                                                   {"external_id", "ExternalId"},
                                                                   {"duration_seconds", "DurationSeconds"}};
    CloudFields role;
    for (const auto& [key, parameter] : kParameters)
      if (profile.contains(key)) role[parameter] = profile.at(key);
    if (profile.contains("web_identity_token_file"))
      return assume_with_token(role, profile.at("web_identity_token_file"));
    const auto caller = caller_of_role(profile, depth);
    if (!caller) return caller.error();
    return assume(role, &*caller);
  }

  CredentialResult caller_of_role(const CloudFields& profile, int depth) {
    if (profile.contains("source_profile")) return from_profile(profile.at("source_profile"), depth + 1);
    const std::string source = field_of(profile, "credential_source");
    if (source == "Environment") return from_environment();
    if (source == "EcsContainer") return from_container();
    if (source == "Ec2InstanceMetadata") return from_instance();
    return store_rejection(
        "role_arn in an AWS profile needs source_profile, credential_source or web_identity_token_file");
  }

  CredentialResult from_container() {
    auto request = container_request();
    if (!request) return request.error();
    StoreResult<std::string> token = cloud_variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    if (const std::string file = cloud_variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty())
      token = read_token_file(file);
    if (!token) return token.error();
    if (!token->empty()) request->headers["authorization"] = *token;
    return ask_for_credentials(transport_, *request, parse_aws_credentials);
  }

  CredentialResult from_instance(CredentialService service = CredentialService::configured) {
    if (variable_is("AWS_EC2_METADATA_DISABLED", "true")) return store_rejection("AWS_EC2_METADATA_DISABLED is true");
    const bool is_ipv6 = variable_is("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "IPv6");
    const auto url = url_in_variable("AWS_EC2_METADATA_SERVICE_ENDPOINT",
                                     is_ipv6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254");
    if (!url) return url.error();
    CloudRequest request{.method = "PUT", .url = url->below("latest/api/token"), .bypasses_proxy = true};
    request.headers["x-aws-ec2-metadata-token-ttl-seconds"] = "300";
    const auto token = ask_service(transport_, request, service, kInstanceTokenTimeout);
    // With a hop limit of 1, a container gets no token.  Version 1 of the service needs none.
    if (!token && variable_is("AWS_EC2_METADATA_V1_DISABLED", "true")) return token.error();
    request = {.url = url->below("latest/meta-data/iam/security-credentials/"), .bypasses_proxy = true};
    if (token) request.headers["x-aws-ec2-metadata-token"] = *token;
    const auto roles = ask_service(transport_, request, service);
    if (!roles) return roles.error();
    request.url = request.url.below(uri_escaped(roles->substr(0, roles->find_first_of("\r\n")), "+=,@"));
    return ask_for_credentials(transport_, request, parse_aws_credentials);
  }

  CloudTransport& transport_;
  const std::string& region_;
};

}  // namespace

CredentialSource aws_credential_source(AwsProvider provider, const std::string& region) {
  return [provider, region](CloudTransport& transport) { return AwsLookup(transport, region).from(provider); };
}

CredentialSource aws_credential_source(const AwsIdentity& identity, const std::string& region) {
  return [identity, region](CloudTransport& transport) { return AwsLookup(transport, region).from(identity); };
}

std::string default_aws_region() {
  const std::string region = aws_setting("AWS_DEFAULT_REGION", "region");
  return cloud_variable("AWS_REGION", region.empty() ? "us-east-1" : region);
}

bool has_aws_keys() {
  auto profiles = read_aws_profiles();
  return !profiles || names_credentials((*profiles)[profile_name()]) || has_variable("AWS_PROFILE") ||
         has_variable("AWS_ACCESS_KEY_ID") || has_variable(kFullUri) || has_variable(kRelativeUri);
}

bool is_safe_container_url(const CloudUrl& url) {
  const std::string host = url.host();
  return url.is_https || url.is_loopback() || host == "169.254.170.2" || host == "169.254.170.23" ||
         host == "[fd00:ec2::23]";
}

}  // namespace muir::storage
