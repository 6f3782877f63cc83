#include "server/metadata/image/password_proof.h"

#include <algorithm>
#include <utility>

#include "auth/sasl/scram_credential.h"
#include "server/metadata/image/scram_image.h"

namespace muir::server {
namespace {

const ScramCredential* usable_credential(const ScramImage& scram, const std::string& user,
                                         auth::ScramMechanism mechanism, bool is_plain) {
  const auto* const found = scram.all().find(ScramKey{static_cast<std::int8_t>(mechanism), user});
  return found == nullptr || (is_plain && (*found)->is_superseded) ? nullptr : &**found;
}

bool has_password(const ScramImage& scram, const PasswordProof& proof, const std::string& id) {
  return !id.empty() && std::ranges::any_of(auth::kScramMechanisms, [&](auth::ScramMechanism mechanism) {
    const ScramCredential* const credential = usable_credential(scram, proof.user, mechanism, proof.is_plain);
    return credential != nullptr && password_id(credential->stored_key) == id;
  });
}

}  // namespace

std::string password_id(ByteView stored_key) {
  return std::string(as_text(auth::hash(auth::Digest::sha_256, stored_key)));
}

std::optional<PasswordProof> PasswordProof::current(const ScramImage& scram, const std::string& user,
                                                    std::optional<std::int8_t> mechanism) {
  for (const auth::ScramMechanism one : auth::kScramMechanisms) {
    if (mechanism && *mechanism != static_cast<std::int8_t>(one)) continue;
    if (const ScramCredential* const credential = usable_credential(scram, user, one, !mechanism))
      return PasswordProof{user, password_id(credential->stored_key), !mechanism};
  }
  return std::nullopt;
}

bool PasswordProof::holds_in(const ScramImage& scram) const {
  const auto is_stored = [&](const std::string& one) { return has_password(scram, *this, one); };
  return is_stored(id) || std::ranges::any_of(next_ids, is_stored);
}

void PasswordProof::add(const ScramImage& scram, std::string other_id) {
  next_ids.push_back(std::move(other_id));
  if (next_ids.size() <= kNextIdsMax) return;
  if (has_password(scram, *this, next_ids.front())) id = next_ids.front();
  next_ids.erase(next_ids.begin());
}

}  // namespace muir::server
