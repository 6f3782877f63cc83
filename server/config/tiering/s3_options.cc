#include "server/config/tiering/s3_options.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/files/properties.h"
#include "server/config/tiering/google_options.h"
#include "storage/stores/cloud/aws_credentials.h"
#include "storage/stores/cloud/aws_profiles.h"
#include "storage/stores/cloud/aws_region.h"
#include "wire/base/java_integer.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

using storage::AwsProvider;

constexpr std::pair<const char*, AwsProvider> kAwsProviders[] = {
    {"Default", AwsProvider::first_configured},
    {"EnvironmentVariable", AwsProvider::environment},
    {"WebIdentityTokenFile", AwsProvider::web_identity},
    {"Profile", AwsProvider::profile},
    {"Container", AwsProvider::container},
    {"InstanceProfile", AwsProvider::instance},
};

// The file has the three keys of the plug-in, with or without their prefix.
storage::CredentialResult read_credentials_file(const std::string& path) {
  const auto text = read_named_file(path, storage::kCredentialTimeout);
  if (!text) return storage::store_rejection(text.error().message);
  auto keys = parse_properties(text->substr(text->starts_with("\xef\xbb\xbf") ? 3 : 0));
  if (!keys) return storage::store_rejection(path + " is not a properties file");
  const auto value = [&](const std::string& key) {
    const std::string whole = "rsm.config.storage." + key;
    return std::string(trim((*keys)[keys->contains(whole) ? whole : key]));
  };
  storage::CloudCredentials credentials{value("aws.access.key.id"), value("aws.secret.access.key"),
                                        value("aws.session.token")};
  if (!credentials.id.empty() && !credentials.secret.empty()) return credentials;
  return storage::store_rejection(path + " must have aws.access.key.id and aws.secret.access.key");
}

ConfigResult<storage::CredentialSource> read_aws_source(const StoreOptions& options, const std::string& region) {
  storage::CloudCredentials keys{options.text("storage.aws.access.key.id"),
                                 options.text("storage.aws.secret.access.key"),
                                 options.text("storage.aws.session.token")};
  const std::string file = options.text("storage.aws.credentials.file");
  const std::string provider = options.text("storage.aws.credentials.provider.class");
  if (keys.id.empty() != keys.secret.empty())
    return options.error("storage.aws.access.key.id", "and aws.secret.access.key must be set together");
  if (int{!keys.id.empty()} + int{!file.empty()} + int{!provider.empty()} > 1)
    return options.error("storage.aws.access.key.id",
                         "or aws.credentials.file or aws.credentials.provider.class may be set, but only one");
  if (!keys.id.empty()) return [keys](storage::CloudTransport&) { return keys; };
  if (!file.empty()) return [file](storage::CloudTransport&) { return read_credentials_file(file); };
  if (provider.empty()) return storage::aws_credential_source(AwsProvider::first_configured, region);
  for (const auto& [name, kind] : kAwsProviders)
    if (provider == fmt::format("software.amazon.awssdk.auth.credentials.{}CredentialsProvider", name))
      return storage::aws_credential_source(kind, region);
  return options.error("storage.aws.credentials.provider.class",
                       fmt::format("names {}, which is not built in", provider));
}

bool is_google(const StoreOptions& options) {
  return options.has_google_url || options.text("storage.s3.endpoint.url") == kGoogleEndpoint;
}

ConfigResult<> read_credentials(const StoreOptions& options, const std::string& region, S3Options& store) {
  const auto source = read_aws_source(options, region);
  if (!source) return source.error();
  store.cloud.credentials = *source;
  const std::string file = options.text("storage.aws.credentials.file");
  const bool names_aws = !file.empty() || options.given.contains("storage.aws.access.key.id") ||
                         options.given.contains("storage.aws.credentials.provider.class");
  if (names_google_credentials(options)) {
    if (is_google(options) && !names_aws) return read_google_credentials(options, store);
    return options.error("storage.gcs.credentials.*", "needs GcsStorage, or gs:// without HMAC keys");
  }
  if (is_google(options) && !names_aws && !storage::has_aws_keys()) return read_google_credentials(options, store);
  if (const auto profiles = storage::read_aws_profiles(); !profiles)
    store.credentials_problem = profiles.error().message;
  if (file.empty()) return {};
  if (const auto first = read_credentials_file(file); !first) store.credentials_problem = first.error().message;
  return {};
}

ConfigResult<> read_server_side_encryption(const StoreOptions& options, storage::S3Settings& s3) {
  constexpr const char* kAlgorithm = "storage.s3.sse.algorithm";
  s3.sse_kms_key_id = options.text("storage.s3.sse.kms.key.id");
  if (s3.sse_kms_key_id.empty() && !options.given.contains(kAlgorithm)) return {};
  if (is_google(options)) return options.error("storage.s3.sse.*", "is only for S3. Give the bucket a default key");
  s3.sse_algorithm = options.values.text(kAlgorithm);
  if (s3.sse_algorithm != "AES256" || s3.sse_kms_key_id.empty()) return {};
  return options.error(kAlgorithm, "must be aws:kms or aws:kms:dsse if s3.sse.kms.key.id is set");
}

ConfigResult<storage::RetryPolicy> read_aws_retries() {
  const std::string text = storage::aws_setting("AWS_MAX_ATTEMPTS", "max_attempts");
  if (text.empty()) return storage::RetryPolicy();
  if (const auto count = parse_java_integer<std::uint16_t>(text); count && *count > 0)
    return storage::RetryPolicy{*count};
  return invalid_config("AWS_MAX_ATTEMPTS, or max_attempts in the AWS profile, must be between 1 and 65535");
}

ConfigResult<storage::CloudUrl> read_bucket_url(const StoreOptions& options, const storage::AwsRegion& region) {
  constexpr const char* kPathStyle = "storage.s3.path.style.access.enabled";
  const std::string bucket = options.text("storage.s3.bucket.name");
  if (!storage::is_word_with(bucket, "._-") || bucket.starts_with('.'))
    return options.error("storage.s3.bucket.name", "must be the name of a bucket");
  std::string endpoint = options.text("storage.s3.endpoint.url");
  if (endpoint.empty()) endpoint = storage::aws_endpoint("s3");
  if (endpoint == kGoogleEndpoint) endpoint = default_google_endpoint();
  if (region.uses_fips && region.name.starts_with("cn-"))
    return options.error("storage.s3.region", "is in China, where S3 has no FIPS endpoint");
  if (region.uses_fips && endpoint.find(".amazonaws.") != std::string::npos &&
      endpoint.find("fips") == std::string::npos)
    return options.error("storage.s3.endpoint.url",
                         "or AWS_ENDPOINT_URL is no FIPS endpoint, but the settings of AWS ask for one");
  auto url = storage::CloudUrl::parse(endpoint.empty() ? region.s3_endpoint() : endpoint);
  if (!url)
    return options.error(
        "storage.s3.endpoint.url",
        "or AWS_ENDPOINT_URL or the endpoint_url of the profile must have the form http[s]://HOST[:PORT][/PATH]");
  const bool prefers_path = options.values.is_null(kPathStyle) ? !endpoint.empty() : options.values.boolean(kPathStyle);
  const bool is_address =
      url->host().starts_with('[') || url->host().find_first_not_of("0123456789.") == std::string::npos;
  // A wildcard certificate does not cover a bucket with a dot in its name.
  if (prefers_path || is_address || !storage::is_word_with(bucket, "-") || bucket != to_lower(bucket))
    return url->below(bucket);
  url->authority = bucket + "." + url->authority;
  return *url;
}

}  // namespace

ConfigResult<S3Options> S3Options::read(const StoreOptions& options) {
  const KeyValues& values = options.values;
  std::string region = options.text("storage.s3.region");
  if (region.empty()) region = storage::default_aws_region();
  if (!storage::is_word_with(region, "_-")) return options.error("storage.s3.region", "must be the name of a region");
  const auto aws_region = storage::AwsRegion::named(region);
  const auto bucket = read_bucket_url(options, aws_region);
  if (!bucket) return bucket.error();
  const auto retries = read_aws_retries();
  if (!retries) return retries.error();
  S3Options store{
      {.bucket = *bucket, .retries = is_google(options) ? kGoogleRetries : *retries},
      {aws_region.name, values.text("storage.s3.storage.class"), values.boolean("storage.aws.checksum.check.enabled")}};
  if (const auto read = read_credentials(options, region, store); !read) return read.error();
  if (const auto read = read_server_side_encryption(options, store.s3); !read) return read.error();
  storage::CloudSettings& cloud = store.cloud;
  cloud.transport.trusted_file = storage::aws_setting("AWS_CA_BUNDLE", "ca_bundle");
  if (!values.boolean("storage.aws.certificate.check.enabled"))
    cloud.transport.unverified_authority = bucket->authority;
  cloud.part_bytes = values.int32("storage.s3.multipart.upload.part.size");
  cloud.attempt_timeout = values.milliseconds("storage.s3.api.call.attempt.timeout");
  cloud.call_timeout = values.milliseconds("storage.s3.api.call.timeout");
  return store;
}

}  // namespace muir::server
