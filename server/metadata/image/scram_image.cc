#include "server/metadata/image/scram_image.h"

#include <algorithm>
#include <utility>

#include "auth/sasl/scram_credential.h"
#include "server/metadata/image/errc.h"
#include "server/metadata/image/metadata_changes.h"

namespace muir::server {
namespace {

OwnedBytes owned(ByteView bytes) { return {bytes.begin(), bytes.end()}; }

}  // namespace

bool is_superseded(const wire::UserScramCredentialRecord& record) {
  return record.unknown_tagged_fields.find(kSupersededTag).has_value();
}

bool ScramCredential::operator==(const ScramCredential& other) const {
  return salt == other.salt && stored_key == other.stored_key && server_key == other.server_key &&
         iterations == other.iterations && is_superseded == other.is_superseded;
}

const ScramCredential* ScramImage::any_credential(const std::string& user) const {
  for (const auth::ScramMechanism mechanism : auth::kScramMechanisms)
    if (const auto* const found = credentials_.find(ScramKey{static_cast<std::int8_t>(mechanism), user}))
      return &**found;
  return nullptr;
}

bool ScramImage::has_user(const std::string& user, std::uint64_t since) const {
  const ScramCredential* const credential = any_credential(user);
  return credential != nullptr && credential->earlier_deletions <= since;
}

bool ScramImage::erase(const ScramKey& key) {
  const auto* credential = credentials_.find(key);
  if (credential == nullptr) return false;
  shapes_.remove(key.mechanism, auth::shape_of((*credential)->salt, (*credential)->iterations));
  return credentials_.erase(key);
}

Result<> ScramImage::apply(const wire::UserScramCredentialRecord& record, MetadataChanges& changes) {
  ScramKey key{record.mechanism, std::string(record.name)};
  ScramCredential credential{owned(record.salt), owned(record.stored_key), owned(record.server_key), record.iterations};
  credential.is_superseded = is_superseded(record);
  const ScramCredential* const former = any_credential(key.user);
  credential.earlier_deletions = former != nullptr ? former->earlier_deletions : deletions_;
  erase(key);
  shapes_.add(key.mechanism, auth::shape_of(credential.salt, credential.iterations));
  credentials_.set(std::move(key), Cow<ScramCredential>(std::move(credential)));
  changes.scram = true;
  return ok();
}

Result<> ScramImage::apply(const wire::RemoveUserScramCredentialRecord& record, MetadataChanges& changes) {
  if (!erase(ScramKey{record.mechanism, std::string(record.name)})) return make_error_code(MetadataErrc::invalid_value);
  if (!has_user(std::string(record.name))) ++deletions_;
  changes.scram = true;
  return ok();
}

}  // namespace muir::server
