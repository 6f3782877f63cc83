#include "storage/stores/cloud/azure_credentials.h"

namespace muir::storage {
namespace {

constexpr const char* kStorageResource = "https://storage.azure.com/";

// `fields` prove the identity of the application.
CredentialResult token_of_application(CloudTransport& transport, CloudFields fields) {
  const std::string tenant = cloud_variable("AZURE_TENANT_ID");
  fields["client_id"] = cloud_variable("AZURE_CLIENT_ID");
  if (tenant.empty() || fields["client_id"].empty())
    return store_rejection("AZURE_TENANT_ID and AZURE_CLIENT_ID must both be set");
  const auto authority = url_in_variable("AZURE_AUTHORITY_HOST", "https://login.microsoftonline.com");
  if (!authority) return authority.error();
  fields["grant_type"] = "client_credentials";
  fields["scope"] = std::string(kStorageResource) + ".default";
  const std::string form = query_of(fields);
  return ask_for_token(transport, form_request(authority->below(uri_escaped(tenant) + "/oauth2/v2.0/token"), form));
}

CredentialResult token_of_managed_identity(CloudTransport& transport) {
  const bool is_container = !cloud_variable("IDENTITY_ENDPOINT").empty();
  const auto url = url_in_variable(is_container ? "IDENTITY_ENDPOINT" : "AZURE_POD_IDENTITY_AUTHORITY_HOST",
                                   "http://169.254.169.254");
  if (!url) return url.error();
  CloudRequest request{.url = is_container ? *url : url->below("metadata/identity/oauth2/token"),
                       .bypasses_proxy = true};
  request.query = {{"api-version", is_container ? "2019-08-01" : "2018-02-01"}, {"resource", kStorageResource}};
  if (const std::string client = cloud_variable("AZURE_CLIENT_ID"); !client.empty())
    request.query["client_id"] = client;
  if (is_container)
    request.headers["x-identity-header"] = cloud_variable("IDENTITY_HEADER");
  else
    request.headers["metadata"] = "true";
  if (is_container) return ask_for_token(transport, request);
  return as_last_source(ask_for_token(transport, request, CredentialService::guessed), "or the instance's service");
}

}  // namespace

CredentialResult fetch_azure_token(CloudTransport& transport) {
  if (const std::string secret = cloud_variable("AZURE_CLIENT_SECRET"); !secret.empty())
    return token_of_application(transport, {{"client_secret", secret}});
  if (!cloud_variable("AZURE_CLIENT_CERTIFICATE_PATH").empty())
    return store_rejection("AZURE_CLIENT_CERTIFICATE_PATH is not supported");
  const std::string file = cloud_variable("AZURE_FEDERATED_TOKEN_FILE");
  if (file.empty()) return token_of_managed_identity(transport);
  const auto assertion = read_token_file(file);
  if (!assertion) return assertion.error();
  return token_of_application(transport,
                              {{"client_assertion", *assertion},
                               {"client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}});
}

}  // namespace muir::storage
