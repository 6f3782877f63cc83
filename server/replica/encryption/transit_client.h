#pragma once

#include <atomic>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "server/config/encryption_settings.h"
#include "server/replica/encryption/transit_response.h"
#include "server/replica/encryption/transit_session.h"

namespace muir::server {

// Calls the transit engine of Vault or OpenBao with the transit key of a tenant.  No call creates or changes a transit
// key.  Each blocks as TransitSession::post() does.  Any thread may use it.
class TransitClient {
 public:
  // While the server does not respond, further calls fail at once, so that threads are left for other key sources.
  static constexpr int kCallsToSilentServerMax = 2;

  explicit TransitClient(TransitSettings settings) : settings_(std::move(settings)) {}

  // Returns the ciphertext of a new random key.
  TransitResult<std::string> generate(const std::string& tenant, const std::stop_token& stop);

  // Returns the same key, wrapped by the latest version of the transit key.
  TransitResult<std::string> rewrap(const std::string& tenant, const std::string& ciphertext,
                                    const std::stop_token& stop);

  TransitResult<storage::TenantKeyPtr> decrypt(const std::string& tenant, const std::string& ciphertext,
                                               const std::stop_token& stop);

 private:
  TransitResult<TransitResponse> call(std::string_view operation, const std::string& tenant, const std::string& body,
                                      const std::stop_token& stop);

  const TransitSettings settings_;
  std::atomic<int> calls_{0};
  TransitSession session_{settings_};
};

}  // namespace muir::server
