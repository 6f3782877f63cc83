#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/metadata/image/password_proof.h"
#include "server/request/session.h"
#include "wire/base/clock.h"

namespace muir::server {

struct MetadataImage;
struct Services;

// The credentials that the client of a connection has proved, or is proving.  It contains no secret.
// Owner: its Session.
struct ClientProof {
  static ClientProof& of(Session& session) {
    if (session.proof == nullptr) session.proof = std::make_shared<ClientProof>();
    return *session.proof;
  }

  // These convert the password and the token for an Envelope: server/metadata/calls/private-calls.md.  Malformed bytes
  // give null.  Without `with_credentials`, the result only says that the user has to exist.
  std::string encode(bool with_credentials) const;
  static std::shared_ptr<ClientProof> decode(ByteView bytes, const std::string& user);

  std::optional<PasswordProof> password;
  std::uint64_t earlier_deletions = UINT64_MAX;  // ScramImage::deletions() at the login.
  bool has_only_user = false;                    // It was decoded, and `password` has no id.
  Instant kept_until{};                          // The client is changing its own password, and needs the response.
  std::string token_id;                          // Of a delegation token; empty if there is none.
  std::int64_t token_expires_at_ms = 0;
  std::string certificates;  // As auth::ids_of_path() returns them; empty without a client certificate.
};

inline constexpr std::string_view kPasswordRemoved = "the user's password was removed or replaced";
inline constexpr std::string_view kUserDeleted = "the user was deleted";
inline constexpr std::string_view kCertificateRevoked = "the client's certificate is revoked";

// Returns whether the SCRAM users of this connection are those of its tenant, and not those of the cluster.
bool has_users_of_tenant(const Session& session);

// Returns whether the connection ends with the cluster's own credentials.  It does on a listener that has tenants, and
// with muir.connections.close.on.removal.  Any other connection ends only with its user.
bool ends_with_credentials(const Session& session, bool closes_on_removal);
bool closes_on_removal(const Services& services);

// Returns why the cluster's user or delegation token that the client has proved is not valid any more, or an empty
// text.
std::string_view removed_from_cluster(const MetadataImage& cluster, const Session& session, bool closes_on_removal);

}  // namespace muir::server
