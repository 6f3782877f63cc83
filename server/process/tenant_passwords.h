#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "server/admin/http/request_gate.h"
#include "wire/base/bytes.h"

namespace muir::server {

class Tenant;

// Checks the passwords of HTTP requests against the SCRAM credentials of tenants.  Each request has the password, so a
// keyed hash of a right one is kept.  It no longer matches when a credential of the user changes.
// Used from the threads of HTTP requests.
class TenantPasswords {
 public:
  enum class Verdict : std::uint8_t { right, right_again, wrong, too_frequent };

  TenantPasswords();

  // Blocks.  Hashes the password also if `tenant` is null or lacks the user.
  Verdict check(const Tenant* tenant, const std::string& user, const std::string& password, const std::string& peer);

 private:
  static constexpr std::size_t kKeptMax = 4096;

  const OwnedBytes key_;
  RequestGate hashing_{{.running = 2}};  // By address, because any client can name any tenant.
  std::mutex mutex_;
  std::vector<OwnedBytes> kept_;
};

}  // namespace muir::server
