#include "storage/stores/cloud/azure_store.h"

#include <fmt/format.h>

#include "storage/stores/cloud/signatures.h"
#include "wire/base/uuid.h"
#include "wire/codec/base64.h"

namespace muir::storage {
namespace {

class AzureStore final : public CloudStore {
 public:
  AzureStore(CloudSettings cloud, std::string sas_token, std::unique_ptr<CloudTransport> transport)
      : CloudStore(std::move(cloud), std::move(transport)), sas_token_(std::move(sas_token)) {}

 private:
  void authenticate(CloudRequest& request, const CloudCredentials& credentials) const override {
    request.headers["x-ms-date"] = http_date(system_clock().wall_ms());
    request.headers["x-ms-version"] = "2021-08-06";
    if (!sas_token_.empty())
      request.escaped_query = sas_token_;
    else if (!credentials.token.empty())
      request.headers["authorization"] = "Bearer " + credentials.token;
    else
      sign_with_shared_key(request, credentials.id, credentials.secret);
  }

  CloudFields creation_headers() const override { return {{"x-ms-blob-type", "BlockBlob"}}; }

  StoreResult<> put_parts(const std::string& name, PartReader& parts) override {
    std::string document = R"(<?xml version="1.0" encoding="utf-8"?><BlockList>)";
    while (true) {
      const std::string id = wire::to_base64(muir::as_bytes(Uuid::random().to_string()));
      CloudRequest block = request_for("PUT", name, {{"blockid", id}, {"comp", "block"}}, parts.part());
      block.continues_upload = true;
      if (auto sent = execute(block); !sent) return sent;
      document += fmt::format("<Latest>{}</Latest>", id);
      if (parts.is_last()) break;
      if (auto next = parts.advance(); !next) return next;
    }
    document += "</BlockList>";
    CloudRequest request = request_for("PUT", name, {{"comp", "blocklist"}}, muir::as_bytes(document));
    request.headers["content-type"] = "application/xml";
    request.continues_upload = request.allows_silence = true;
    return execute(request);
  }

  // Deleting a blob deletes its uncommitted blocks too.
  StoreResult<> remove_parts(const std::string&) override { return {}; }

  StoreResult<std::optional<ListingPage>> list_page(const std::string& prefix, const std::string& token) override {
    CloudRequest request = request_for("GET", "", {{"comp", "list"}, {"maxresults", "1000"}, {"restype", "container"}});
    if (!prefix.empty()) request.query["prefix"] = prefix;
    if (!token.empty()) request.query["marker"] = token;
    const auto response = call(request);
    if (!response) return response.error();
    return parse_azure_listing(response->body);
  }

  const std::string sas_token_;
};

}  // namespace

StoreResult<std::shared_ptr<ObjectStore>> open_azure_store(CloudSettings cloud, std::string sas_token) {
  auto transport = CloudTransport::open(cloud.transport);
  if (!transport) return transport.error();
  return std::make_shared<AzureStore>(std::move(cloud), std::move(sas_token), std::move(*transport));
}

}  // namespace muir::storage
