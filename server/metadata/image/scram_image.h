#pragma once

#include <compare>
#include <cstdint>
#include <string>

#include "server/metadata/image/bucket_map.h"
#include "server/metadata/image/scram_shapes.h"
#include "wire/base/bytes.h"
#include "wire/base/result.h"
#include "wire/schema/remove_user_scram_credential_record.h"
#include "wire/schema/user_scram_credential_record.h"

namespace muir::server {

struct MetadataChanges;

// Identifies a credential by user and mechanism: 1 SCRAM-SHA-256, 2 SCRAM-SHA-512 (KIP-554).
struct ScramKey {
  std::int8_t mechanism = 0;
  std::string user;

  auto operator<=>(const ScramKey&) const = default;
};

// The tagged field of a UserScramCredentialRecord that sets `is_superseded`.  Only records of tenants have it.
inline constexpr std::uint32_t kSupersededTag = 10'000;
bool is_superseded(const wire::UserScramCredentialRecord& record);

// The stored form of a password (RFC 5802).  Secret: never logged.
struct ScramCredential {
  OwnedBytes salt;
  OwnedBytes stored_key;
  OwnedBytes server_key;
  std::int32_t iterations = 0;
  // The user's other credential was set or removed later.  This one serves only its own mechanism, and not PLAIN.
  bool is_superseded = false;
  // ScramImage::deletions() when the user was created.  It is not stored, and comparisons ignore it.
  std::uint64_t earlier_deletions = 0;

  bool operator==(const ScramCredential& other) const;
};

// All SCRAM credentials.
class ScramImage {
 public:
  const BucketMap<ScramKey, Cow<ScramCredential>>& all() const { return credentials_; }
  const ScramShapes& shapes() const { return shapes_; }

  // Returns how many users have lost their last credential since this image was loaded from a snapshot.
  std::uint64_t deletions() const { return deletions_; }
  // Returns whether the user exists, and has not been created after deletions() exceeded `since`.
  bool has_user(const std::string& user, std::uint64_t since = UINT64_MAX) const;

  Result<> apply(const wire::UserScramCredentialRecord& record, MetadataChanges& changes);
  // Fails with MetadataErrc::invalid_value if there is no such credential.
  Result<> apply(const wire::RemoveUserScramCredentialRecord& record, MetadataChanges& changes);

  bool operator==(const ScramImage& other) const {
    return credentials_ == other.credentials_ && shapes_ == other.shapes_;
  }

 private:
  const ScramCredential* any_credential(const std::string& user) const;
  bool erase(const ScramKey& key);

  BucketMap<ScramKey, Cow<ScramCredential>> credentials_;
  ScramShapes shapes_;
  std::uint64_t deletions_ = 0;
};

}  // namespace muir::server
