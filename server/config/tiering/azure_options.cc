#include "server/config/tiering/azure_options.h"

#include <sstream>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "storage/stores/cloud/azure_credentials.h"
#include "wire/codec/base64.h"

namespace muir::server {
namespace {

constexpr const char* kConnectionString = "storage.azure.connection.string";

struct AzureAccount {
  std::string name;
  std::string key;
  std::string sas_token;
  std::string endpoint;
  std::string protocol = "https";
  std::string suffix = "core.windows.net";
};

AzureAccount parse_connection_string(const std::string& text) {
  AzureAccount account;
  const std::map<std::string, std::string*> fields{{"accountname", &account.name},
                                                   {"accountkey", &account.key},
                                                   {"sharedaccesssignature", &account.sas_token},
                                                   {"blobendpoint", &account.endpoint},
                                                   {"defaultendpointsprotocol", &account.protocol},
                                                   {"endpointsuffix", &account.suffix}};
  std::istringstream entries(text);
  for (std::string entry; std::getline(entries, entry, ';');) {
    const auto equals = entry.find('=');
    const auto field = fields.find(to_lower(trim(entry.substr(0, equals))));
    if (equals != std::string::npos && field != fields.end()) *field->second = trim(entry.substr(equals + 1));
  }
  return account;
}

ConfigResult<AzureAccount> read_azure_account(const StoreOptions& options) {
  AzureAccount account{options.text("storage.azure.account.name"), options.text("storage.azure.account.key"),
                       options.text("storage.azure.sas.token"), options.text("storage.azure.endpoint.url")};
  if (options.given.contains(kConnectionString)) {
    if (!(account.name + account.key + account.sas_token + account.endpoint).empty())
      return options.error(kConnectionString,
                           "excludes the keys for the account, its key, the SAS token and the endpoint");
    account = parse_connection_string(options.text(kConnectionString));
    if (account.key.empty() && account.sas_token.empty())
      return options.error(kConnectionString, "must have AccountKey or SharedAccessSignature");
  }
  if (!account.key.empty() && !account.sas_token.empty())
    return options.error("storage.azure.sas.token", "excludes an account key");
  if (account.sas_token.starts_with('?')) account.sas_token.erase(0, 1);
  if (account.endpoint.empty()) account.endpoint = storage::cloud_variable("AZURE_STORAGE_SERVICE_ENDPOINT");
  if ((account.endpoint.empty() || !account.key.empty()) && !storage::is_word_with(account.name, ""))
    return options.error("storage.azure.account.name", "must be the name of a storage account");
  if (account.endpoint.empty())
    account.endpoint = fmt::format("{}://{}.blob.{}", account.protocol, account.name, account.suffix);
  return account;
}

}  // namespace

ConfigResult<AzureOptions> AzureOptions::read(const StoreOptions& options) {
  const std::string container = options.text("storage.azure.container.name");
  if (!storage::is_word_with(container, "-"))
    return options.error("storage.azure.container.name", "must be the name of a container");
  const auto account = read_azure_account(options);
  if (!account) return account.error();
  const auto url = storage::CloudUrl::parse(account->endpoint);
  if (!url) return options.error("storage.azure.endpoint.url", "must have the form http[s]://HOST[:PORT][/PATH]");
  const auto key = wire::from_base64(account->key);
  if (!key) return options.error("storage.azure.account.key", "is not base64");
  storage::CloudSettings cloud{url->below(container), storage::fetch_azure_token};
  if (!key->empty() || !account->sas_token.empty()) {
    storage::CloudCredentials fixed{account->name, std::string(as_text(*key))};
    cloud.credentials = [fixed](storage::CloudTransport&) { return fixed; };
  } else if (!url->is_https && !url->is_loopback()) {
    return options.error("storage.azure.endpoint.url", "must use https, because requests carry a bearer token");
  }
  cloud.retries = {4, std::chrono::milliseconds(800), std::chrono::seconds(4)};
  cloud.part_bytes = options.values.int32("storage.azure.upload.block.size");
  return AzureOptions{std::move(cloud), storage::uri_escaped(account->sas_token, "%&=+/:,")};
}

}  // namespace muir::server
