#include "server/process/admin/tenant_passwords.h"

#include <fmt/format.h>

#include "auth/sasl/made_up_credential.h"
#include "server/metadata/image/metadata_image.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

const ScramCredential* stored_credential(const Tenant* tenant, auth::ScramMechanism mechanism,
                                         const std::string& user) {
  if (tenant == nullptr) return nullptr;
  const auto* const stored = tenant->access()->scram.all().find(ScramKey{static_cast<std::int8_t>(mechanism), user});
  return stored == nullptr ? nullptr : &**stored;
}

// A credential that does not exist has no key, and the iterations of one of the tenant's users.
auth::ScramCredential credential_to_check(const Tenant* tenant, auth::ScramMechanism mechanism,
                                          const std::string& user) {
  auth::ScramCredential made_up{.salt = OwnedBytes(24), .iterations = auth::kScramIterationsMin};
  if (tenant == nullptr) return made_up;
  const std::uint64_t chance = auth::chance_of(mechanism, tenant->derive_key("made-up credentials"), user);
  made_up.iterations = tenant->access()->scram.shapes().choose(static_cast<std::int8_t>(mechanism), chance).iterations;
  const ScramCredential* const stored = stored_credential(tenant, mechanism, user);
  if (stored == nullptr) return made_up;
  return {stored->salt, stored->stored_key, {}, stored->iterations};
}

// The password has to be the one that was set last, and has to work with a mechanism of the listener.
bool is_right_password(const Tenant* tenant, PasswordMechanisms offered, const std::string& user,
                       const std::string& password) {
  bool is_current = false, is_offered = false;
  for (std::size_t i = 0; i < offered.size(); ++i) {
    const auth::ScramMechanism mechanism = auth::kScramMechanisms[i];
    const auth::ScramCredential stored = credential_to_check(tenant, mechanism, user);
    const auto given = auth::scram_credential(mechanism, password, stored.salt, stored.iterations);
    if (!auth::equal_in_constant_time(given.stored_key, stored.stored_key)) continue;
    is_current = is_current || !stored_credential(tenant, mechanism, user)->is_superseded;
    is_offered = is_offered || offered[i];
  }
  return is_current && is_offered;
}

// A request does not wait for its turn, because it would keep a thread from the other tenants.
bool has_login_turn(LoginRates& rates, const std::string& key, const Tenant& tenant) {
  const Instant now = system_clock().now();
  const auto turn =
      rates.reserve(key, tenant.settings().limits.logins_per_second.value_or(LoginRates::kPerSecondDefault), now);
  return turn && *turn <= now;
}

}  // namespace

TenantPasswords::TenantPasswords()
    : key_(auth::random_bytes(auth::digest_bytes(auth::Digest::sha_256))), kept_(kKeptMax) {}

std::string TenantPasswords::state_of(const Tenant& tenant, PasswordMechanisms offered, const std::string& user) {
  std::string state = tenant.cluster_id() + offered.to_string();
  for (const auth::ScramMechanism mechanism : auth::kScramMechanisms) {
    const ScramCredential* const stored = stored_credential(&tenant, mechanism, user);
    state += stored == nullptr ? "-" : fmt::format("{:d}{}", stored->is_superseded, as_text(stored->stored_key));
  }
  return state;
}

TenantPasswords::Verdict TenantPasswords::check(const Tenant* tenant, PasswordMechanisms offered,
                                                const std::string& user, const std::string& password,
                                                const std::string& peer) {
  OwnedBytes proof = key_;
  for (const std::string& part : {peer, user, password, tenant == nullptr ? "" : state_of(*tenant, offered, user)})
    proof = auth::hmac(auth::Digest::sha_256, proof, as_bytes(part));
  OwnedBytes& kept = kept_[load_big_endian<std::uint32_t>(proof.data()) % kKeptMax];
  if (const std::lock_guard lock(mutex_); kept == proof) return Verdict::right_again;

  if (tenant != nullptr && !has_login_turn(rates_.attempts, tenant->cluster_id() + peer, *tenant))
    return Verdict::too_frequent;
  const auto turn = hashing_.enter(peer);
  if (!turn) return Verdict::too_frequent;
  if (!is_right_password(tenant, offered, user, password)) return Verdict::wrong;
  if (!has_login_turn(rates_.successes, tenant->cluster_id(), *tenant)) return Verdict::too_frequent;
  const std::lock_guard lock(mutex_);
  kept = proof;
  return Verdict::right;
}

}  // namespace muir::server
