#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "storage/stores/cloud/cloud_documents.h"
#include "storage/stores/cloud/credential_service.h"
#include "storage/stores/cloud/part_reader.h"
#include "storage/stores/cloud/retry_policy.h"

namespace muir::storage {

struct CloudSettings {
  CloudUrl bucket;  // The names of objects follow it.
  CredentialSource credentials;
  CloudTransport::Settings transport;
  std::size_t part_bytes = 25 << 20;
  std::chrono::milliseconds attempt_timeout = std::chrono::minutes(5);
  std::chrono::milliseconds call_timeout = std::chrono::minutes(10);  // For all attempts of one request.
  RetryPolicy retries;
};

// The part of S3 and Azure Blob that is the same: reads, paging, retries and errors.
class CloudStore : public ObjectStore {
 public:
  StoreResult<std::uint64_t> put(const std::string& name, const Source& source) override;
  StoreResult<> read(const std::string& name, std::uint64_t position, MutableByteView into) override;
  StoreResult<OwnedBytes> get(const std::string& name, std::size_t bytes_max) override;
  StoreResult<> remove(const std::string& name) override;
  StoreResult<> list(const std::string& prefix, const std::function<void(const ObjectInfo&)>& visit) override;
  void cancel() override { transport_->cancellation().request_stop(); }
  bool is_local() const override { return false; }

 protected:
  CloudStore(CloudSettings settings, std::unique_ptr<CloudTransport> transport);

  // Returns a request for an object, or for the bucket if `name` is empty.  The store verifies the body's checksum.
  CloudRequest request_for(std::string method, const std::string& name, CloudFields query = {},
                           ByteView body = {}) const;
  // Returns a successful response.  If `element` is given, the response must have an XML element with that path.
  StoreResult<HttpCallResponse> call(const CloudRequest& request, const char* element = nullptr);
  StoreResult<> execute(const CloudRequest& request, const char* element = nullptr);

 private:
  virtual void authenticate(CloudRequest& request, const CloudCredentials& credentials) const = 0;
  // Returns the headers of the request that creates an object.
  virtual CloudFields creation_headers() const = 0;
  // `parts` is at the first of several parts.
  virtual StoreResult<> put_parts(const std::string& name, PartReader& parts) = 0;
  virtual StoreResult<> remove_parts(const std::string& name) = 0;
  virtual StoreResult<std::optional<ListingPage>> list_page(const std::string& prefix, const std::string& token) = 0;

  // Leaves an unsuccessful response in `failed`.
  StoreResult<HttpCallResponse> attempt(CloudRequest request, const char* element, Instant deadline,
                                        HttpCallResponse& failed);

  const CloudSettings settings_;
  const std::unique_ptr<CloudTransport> transport_;
  CredentialCache credentials_;
};

}  // namespace muir::storage
