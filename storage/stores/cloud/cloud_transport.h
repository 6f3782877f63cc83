#pragma once

#include <chrono>
#include <memory>
#include <stop_token>
#include <string>

#include "storage/stores/cloud/cloud_request.h"
#include "storage/stores/object_store.h"

namespace muir::storage {

// Sends the requests of one store, with its TLS settings and limits.  Any thread but a shard may call it.
class CloudTransport {
 public:
  struct Settings {
    std::string trusted_file;  // Certificates in PEM.  Empty: those of the system.
    // The certificate of this HOST[:PORT] is not verified.  The services for credentials always are.
    std::string unverified_authority;
  };

  static constexpr std::chrono::seconds kStallMax{30};
  static constexpr std::size_t kErrorBytesMax = 64 << 10;

  // Fails if libcurl is not installed.
  static StoreResult<std::unique_ptr<CloudTransport>> open(Settings settings);

  // Blocks until the response has arrived, whatever its status is.  Does not follow redirects.  Fails after `timeout`,
  // after kStallMax without a byte, and after the cancellation.
  StoreResult<HttpCallResponse> send(const CloudRequest& request, std::chrono::milliseconds timeout);

  std::stop_source& cancellation() { return cancellation_; }

 private:
  explicit CloudTransport(Settings settings) : settings_(std::move(settings)) {}

  const Settings settings_;
  std::stop_source cancellation_;
};

}  // namespace muir::storage
