#include "storage/stores/cloud/google_credentials.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "storage/stores/cloud/cloud_documents.h"
#include "wire/base/read_file.h"
#include "wire/codec/base64.h"

namespace muir::storage {
namespace {

constexpr const char* kGoogleScope = "https://www.googleapis.com/auth/cloud-platform";
constexpr const char* kImpersonationUrl = "service_account_impersonation_url";

std::string jwt_part(std::string_view bytes) {
  std::string text = wire::to_base64(muir::as_bytes(bytes));
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  std::erase(text, '=');
  return text;
}

// Returns null for any other text.
std::shared_ptr<EVP_PKEY> parse_account_key(const std::string& pem) {
  const std::shared_ptr<BIO> input(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const std::shared_ptr<EVP_PKEY> key(PEM_read_bio_PrivateKey(input.get(), nullptr, no_password, nullptr),
                                      EVP_PKEY_free);
  ERR_clear_error();
  return key && EVP_PKEY_is_a(key.get(), "RSA") == 1 ? key : nullptr;
}

StoreResult<std::string> signed_jwt(EVP_PKEY* key, const std::string& claims) {
  const std::string text = jwt_part(R"({"alg":"RS256","typ":"JWT"})") + "." + jwt_part(claims);
  const std::shared_ptr<EVP_MD_CTX> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  std::string signature(EVP_PKEY_get_size(key), '\0');
  std::size_t size = signature.size();
  if (EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key) == 1 &&
      EVP_DigestSignUpdate(context.get(), text.data(), text.size()) == 1 &&
      EVP_DigestSignFinal(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size) == 1)
    return text + "." + jwt_part(signature);
  ERR_clear_error();
  return store_rejection("failed to sign with the private_key of the service account");
}

StoreResult<CloudUrl> token_url_in(const CloudFields& fields, const std::string& name) {
  const auto url = CloudUrl::parse(field_of(fields, name));
  if (url && (url->is_https || url->is_loopback())) return *url;
  return store_rejection(name + " must be an https URL");
}

// RFC 7523
StoreResult<CredentialSource> service_account_source(const CloudFields& fields) {
  const auto url = token_url_in(fields, "token_uri");
  if (!url) return url.error();
  const std::string email = field_of(fields, "client_email");
  if (!is_word_with(email, "@.-_+:")) return store_rejection("client_email must name a service account");
  const auto key = parse_account_key(field_of(fields, "private_key"));
  if (!key) return store_rejection("private_key must be an RSA key in PEM");
  return [url, email, key](CloudTransport& transport) -> CredentialResult {
    const std::int64_t now = system_clock().wall_ms() / 1000;
    // The audience is the same for private endpoints.
    const auto jwt =
        signed_jwt(key.get(), fmt::format(R"({{"iss":"{}","scope":"{}","aud":"{}","iat":{},"exp":{}}})", email,
                                          kGoogleScope, "https://oauth2.googleapis.com/token", now, now + 3600));
    if (!jwt) return jwt.error();
    const std::string form =
        query_of({{"grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"}, {"assertion", *jwt}});
    return ask_for_token(transport, form_request(*url, form));
  };
}

// RFC 8693
CredentialResult exchange_token(CloudTransport& transport, const CloudUrl& url, const CloudFields& fields) {
  auto token = read_token_file(fields.at("credential_source.file"));
  if (!token) return token.error();
  if (field_of(fields, "credential_source.format.type") == "json")
    *token = field_of(parse_json_fields(*token), field_of(fields, "credential_source.format.subject_token_field_name"));
  const std::string form = query_of({{"grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"},
                                     {"requested_token_type", "urn:ietf:params:oauth:token-type:access_token"},
                                     {"audience", field_of(fields, "audience")},
                                     {"scope", kGoogleScope},
                                     {"subject_token_type", field_of(fields, "subject_token_type")},
                                     {"subject_token", *token}});
  return ask_for_token(transport, form_request(url, form));
}

StoreResult<CredentialSource> external_account_source(const CloudFields& fields) {
  if (!fields.contains("credential_source.file"))
    return store_rejection("only a file is supported as credential_source");
  const auto url = token_url_in(fields, "token_url");
  if (!url) return url.error();
  return [fields, url](CloudTransport& transport) { return exchange_token(transport, *url, fields); };
}

// `gcloud auth application-default login` writes such a file.
StoreResult<CredentialSource> user_source(CloudFields fields) {
  fields.emplace("token_uri", "https://oauth2.googleapis.com/token");
  const auto url = token_url_in(fields, "token_uri");
  if (!url) return url.error();
  CloudFields grant{{"grant_type", "refresh_token"}};
  for (const char* const key : {"client_id", "client_secret", "refresh_token"}) {
    grant[key] = field_of(fields, key);
    if (grant[key].empty()) return store_rejection(fmt::format("{} is missing", key));
  }
  return [url, form = query_of(grant)](CloudTransport& transport) {
    return ask_for_token(transport, form_request(*url, form));
  };
}

StoreResult<CredentialSource> own_source(const CloudFields& fields) {
  if (field_of(fields, "type") == "service_account") return service_account_source(fields);
  if (field_of(fields, "type") == "external_account") return external_account_source(fields);
  if (field_of(fields, "type") == "authorized_user") return user_source(fields);
  CloudCredentials fixed{.token = field_of(fields, "access_token")};
  if (!fixed.token.empty()) return [fixed](CloudTransport&) { return fixed; };
  return store_rejection(
      "it must be JSON with an access_token, or with the type service_account, external_account, "
      "authorized_user or impersonated_service_account");
}

StoreResult<CredentialSource> impersonating_source(const CloudFields& fields) {
  constexpr std::string_view kInner = "source_credentials.";
  CloudFields inner;
  for (const auto& [key, value] : fields)
    if (key.starts_with(kInner)) inner[key.substr(kInner.size())] = value;
  const auto source = own_source(inner.empty() ? fields : inner);
  if (!source) return source.error();
  const auto account = token_url_in(fields, kImpersonationUrl);
  if (!account) return account.error();
  return [source, account](CloudTransport& transport) {
    auto own = (*source)(transport);
    if (!own) return own;
    const std::string body = fmt::format(R"({{"scope":["{}"]}})", kGoogleScope);
    const CloudFields headers{{"authorization", "Bearer " + own->token}, {"content-type", "application/json"}};
    return ask_for_token(transport, {"POST", *account, {}, headers, muir::as_bytes(body)});
  };
}

CredentialResult token_of_metadata_server(CloudTransport& transport) {
  const auto url = CloudUrl::parse("http://" + cloud_variable("GCE_METADATA_HOST", "metadata.google.internal"));
  if (!url) return store_rejection("GCE_METADATA_HOST must have the form HOST[:PORT]");
  CloudRequest request{.url = url->below("computeMetadata/v1/instance/service-accounts/default/token"),
                       .bypasses_proxy = true};
  request.headers["metadata-flavor"] = "Google";
  return as_last_source(ask_for_token(transport, request, CredentialService::guessed_or_late),
                        "or Google's metadata server");
}

}  // namespace

StoreResult<CredentialSource> parse_google_key(std::string_view json) {
  if (json.size() > kGoogleKeyBytesMax) return store_rejection("it is too large for a key");
  if (json.starts_with("\xef\xbb\xbf")) json.remove_prefix(3);
  const CloudFields fields = parse_json_fields(json);
  if (fields.contains("universe_domain") && fields.at("universe_domain") != "googleapis.com")
    return store_rejection("only googleapis.com is supported as universe_domain");
  return fields.contains(kImpersonationUrl) ? impersonating_source(fields) : own_source(fields);
}

StoreResult<CredentialSource> find_google_source(std::string path) {
  if (path.empty()) path = cloud_variable("GOOGLE_APPLICATION_CREDENTIALS");
  if (path.empty()) {
    path = cloud_variable("CLOUDSDK_CONFIG", cloud_variable("HOME") + "/.config/gcloud") +
           "/application_default_credentials.json";
    if (is_absent_file(path)) return CredentialSource(token_of_metadata_server);
  }
  if (path.starts_with('{')) return store_rejection("JSON is given in place of the path of Google's key file");
  const auto text = read_named_file(path, kCredentialTimeout);
  if (!text) return store_rejection(text.error().message);
  auto source = parse_google_key(*text);
  if (!source) return store_rejection(fmt::format("cannot use {}: {}", path, source.error().message));
  return source;
}

}  // namespace muir::storage
