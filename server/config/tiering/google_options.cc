#include "server/config/tiering/google_options.h"

#include <algorithm>

#include "storage/stores/cloud/google_credentials.h"

namespace muir::server {
namespace {

constexpr const char* kGoogleJson = "storage.gcs.credentials.json";
constexpr const char* kGooglePath = "storage.gcs.credentials.path";
constexpr const char* kGoogleDefault = "storage.gcs.credentials.default";
constexpr std::int32_t kGooglePartBytesMin = 5 << 20;

}  // namespace

std::string default_google_endpoint() { return storage::cloud_variable("STORAGE_EMULATOR_HOST", kGoogleEndpoint); }

bool names_google_credentials(const StoreOptions& options) {
  return options.given.contains(kGoogleJson) || options.given.contains(kGooglePath) ||
         options.given.contains(kGoogleDefault);
}

ConfigResult<> read_google_credentials(const StoreOptions& options, S3Options& store) {
  const std::string json = options.text(kGoogleJson);
  const std::string path = options.text(kGooglePath);
  const bool allows_default = options.values.boolean(kGoogleDefault);
  if (int{!json.empty()} + int{!path.empty()} + int{allows_default && options.given.contains(kGoogleDefault)} > 1)
    return options.error(kGoogleJson, "or gcs.credentials.path or gcs.credentials.default may be set, but only one");
  if (json.empty() && path.empty() && !allows_default) {
    store.cloud.credentials = [](storage::CloudTransport&) { return storage::CloudCredentials(); };
    return {};
  }
  if (!store.cloud.bucket.is_https && !store.cloud.bucket.is_loopback())
    return invalid_config("The endpoint of Google Cloud Storage must use https, because requests carry a bearer token");
  if (!json.empty()) {
    const auto source = storage::parse_google_key(json);
    if (!source) return options.error(kGoogleJson, "is invalid: " + source.error().message);
    store.cloud.credentials = *source;
    return {};
  }
  if (const auto first = storage::find_google_source(path); !first) store.credentials_problem = first.error().message;
  store.cloud.credentials = [path](storage::CloudTransport& transport) -> storage::CredentialResult {
    const auto source = storage::find_google_source(path);
    if (!source) return source.error();
    return (*source)(transport);
  };
  return {};
}

ConfigResult<S3Options> read_gcs_options(const StoreOptions& options) {
  const std::string bucket = options.text("storage.gcs.bucket.name");
  if (!storage::is_word_with(bucket, "._-") || bucket.starts_with('.'))
    return options.error("storage.gcs.bucket.name", "must be the name of a bucket");
  const std::string endpoint = options.text("storage.gcs.endpoint.url");
  const auto url = storage::CloudUrl::parse(endpoint.empty() ? default_google_endpoint() : endpoint);
  if (!url) return options.error("storage.gcs.endpoint.url", "must have the form http[s]://HOST[:PORT][/PATH]");
  S3Options store{{.bucket = url->below(bucket), .retries = kGoogleRetries}};
  store.cloud.part_bytes =
      std::max(options.values.int32("storage.gcs.resumable.upload.chunk.size"), kGooglePartBytesMin);
  if (const auto read = read_google_credentials(options, store); !read) return read.error();
  return store;
}

}  // namespace muir::server
