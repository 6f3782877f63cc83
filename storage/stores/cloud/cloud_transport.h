#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "storage/stores/cancellation.h"
#include "storage/stores/cloud/cloud_request.h"
#include "storage/stores/object_store.h"

namespace muir::storage {

// Sends HTTP requests by libcurl, and keeps connections open for later ones.  Any thread but a shard may call it.
class CloudTransport {
 public:
  struct Settings {
    std::string trusted_file;  // Certificates in PEM.  Empty: those of the system.
    // The certificate of this HOST[:PORT] is not verified.  The services for credentials always are.
    std::string unverified_authority;
  };

  static constexpr std::chrono::seconds kStallMax{20};
  static constexpr std::size_t kIdleConnectionsMax = 64;

  // Fails if libcurl is not installed.
  static StoreResult<std::unique_ptr<CloudTransport>> open(Settings settings);

  // Blocks until the response has arrived, whatever its status is.  Does not follow redirects.  Fails after `timeout`,
  // after kStallMax without a byte, and about a second after the cancellation.
  StoreResult<CloudResponse> send(const CloudRequest& request, std::chrono::milliseconds timeout);

  StoreCancellation& cancellation() { return cancellation_; }

 private:
  using Handle = std::unique_ptr<void, void (*)(void*)>;  // Owns a connection.

  explicit CloudTransport(Settings settings) : settings_(std::move(settings)) {}
  Handle take_handle();
  void keep_handle(Handle handle);

  const Settings settings_;
  StoreCancellation cancellation_;
  std::mutex mutex_;
  std::vector<Handle> idle_;
};

}  // namespace muir::storage
