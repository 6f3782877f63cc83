#pragma once

#include <bitset>
#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "auth/sasl/scram_credential.h"
#include "server/admin/http/request_gate.h"
#include "server/tenancy/quota/login_rates.h"
#include "wire/base/bytes.h"

namespace muir::server {

class Tenant;

// For each of auth::kScramMechanisms, whether a listener accepts a user's credential for it.
using PasswordMechanisms = std::bitset<std::size(auth::kScramMechanisms)>;

// Checks the passwords of HTTP requests against the SCRAM credentials of tenants.  Each request has the password, so a
// keyed hash of a right one is kept.  It no longer matches when a credential of the user changes.
// Used from the threads of HTTP requests.
class TenantPasswords {
 public:
  enum class Verdict : std::uint8_t { right, right_again, wrong, too_frequent };

  TenantPasswords();

  // Blocks.  Hashes the password also if `tenant` is null or lacks the user.
  Verdict check(const Tenant* tenant, PasswordMechanisms offered, const std::string& user, const std::string& password,
                const std::string& peer);

  // Returns bytes that change whenever check() may have another result for a password of this user.
  static std::string state_of(const Tenant& tenant, PasswordMechanisms offered, const std::string& user);

 private:
  static constexpr std::size_t kKeptMax = 4096;

  const OwnedBytes key_;
  TenantLoginRates rates_;
  RequestGate hashing_{{.running = 2}};  // By address, because any client can name any tenant.
  std::mutex mutex_;
  std::vector<OwnedBytes> kept_;
};

}  // namespace muir::server
