#include "server/process/tenant_passwords.h"

#include <array>

#include <fmt/format.h>

#include "auth/sasl/made_up_credential.h"
#include "server/metadata/metadata_image.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

// A credential that does not exist has no key, and the iterations of one of the tenant's users.
auth::ScramCredential credential_to_check(const Tenant* tenant, auth::ScramMechanism mechanism,
                                          const std::string& user) {
  auth::ScramCredential made_up{.salt = OwnedBytes(24), .iterations = auth::kScramIterationsMin};
  if (tenant == nullptr) return made_up;
  const ScramImage& scram = tenant->access()->scram;
  const auto number = static_cast<std::int8_t>(mechanism);
  const std::uint64_t chance = auth::chance_of(mechanism, tenant->derive_key("made-up credentials"), user);
  made_up.iterations = scram.shapes().choose(number, chance).iterations;
  const auto* const stored = scram.all().find(ScramKey{number, user});
  if (stored == nullptr || (*stored)->is_superseded) return made_up;
  return {(*stored)->salt, (*stored)->stored_key, {}, (*stored)->iterations};
}

}  // namespace

TenantPasswords::TenantPasswords()
    : key_(auth::random_bytes(auth::digest_bytes(auth::Digest::sha_256))), kept_(kKeptMax) {}

TenantPasswords::Verdict TenantPasswords::check(const Tenant* tenant, const std::string& user,
                                                const std::string& password, const std::string& peer) {
  OwnedBytes proof = key_;
  const auto add = [&proof](ByteView part) { proof = auth::hmac(auth::Digest::sha_256, proof, part); };
  add(as_bytes(fmt::format("{} {} {}", peer, tenant == nullptr ? "" : tenant->cluster_id(), user)));
  add(as_bytes(password));
  std::array<auth::ScramCredential, std::size(auth::kScramMechanisms)> credentials;
  for (std::size_t i = 0; i < credentials.size(); ++i) {
    credentials[i] = credential_to_check(tenant, auth::kScramMechanisms[i], user);
    if (!credentials[i].stored_key.empty()) add(credentials[i].stored_key);
  }
  OwnedBytes& kept = kept_[load_big_endian<std::uint32_t>(proof.data()) % kKeptMax];
  if (const std::lock_guard lock(mutex_); kept == proof) return Verdict::right_again;

  const auto turn = hashing_.enter(peer);
  if (!turn) return Verdict::too_frequent;
  for (std::size_t i = 0; i < credentials.size(); ++i) {
    const auth::ScramCredential& stored = credentials[i];
    const auto given = auth::scram_credential(auth::kScramMechanisms[i], password, stored.salt, stored.iterations);
    if (!auth::equal_in_constant_time(given.stored_key, stored.stored_key)) continue;
    const std::lock_guard lock(mutex_);
    kept = proof;
    return Verdict::right;
  }
  return Verdict::wrong;
}

}  // namespace muir::server
