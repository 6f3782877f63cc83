#include "server/request/client_proof.h"

#include "server/metadata/image/metadata_image.h"
#include "server/request/services.h"
#include "server/tenancy/tenant/tenant_session.h"
#include "wire/codec/reader.h"
#include "wire/codec/writer.h"

namespace muir::server {
namespace {

constexpr std::int64_t kOnlyUser = -1;  // In the place of the token's expiry.

}  // namespace

std::string ClientProof::encode(bool with_credentials) const {
  wire::Writer out;
  out.write_int64(with_credentials ? token_expires_at_ms : kOnlyUser);
  out.write_string(with_credentials ? token_id : "", false);
  if (password && with_credentials) {
    out.write_string(password->id, false);
    for (const std::string& id : password->next_ids) out.write_string(id, false);
  }
  return std::string(as_text(out.bytes()));
}

std::shared_ptr<ClientProof> ClientProof::decode(ByteView bytes, const std::string& user) {
  wire::Reader in(bytes);
  const auto read_id = [&in] { return std::string(in.read_text(in.read_uint16())); };
  auto proof = std::make_shared<ClientProof>();
  proof->token_expires_at_ms = in.read_int64();
  proof->token_id = read_id();
  proof->has_only_user = proof->token_expires_at_ms == kOnlyUser;
  if (proof->has_only_user) proof->password = PasswordProof{user, ""};
  if (in.remaining() > 0) proof->password = PasswordProof{user, read_id()};
  for (std::size_t i = 0; i < PasswordProof::kNextIdsMax && in.remaining() > 0; ++i)
    proof->password->next_ids.push_back(read_id());
  return in.ok() ? proof : nullptr;
}

bool has_users_of_tenant(const Session& session) {
  return session.tenancy != nullptr && (session.tenancy->is_by_address || session.tenancy->delegated_from);
}

// A node without its controller could not learn that a mistake has been corrected.
bool ends_with_credentials(const Session& session, bool closes_on_removal) {
  if (session.is_forwarded) return session.proof == nullptr || !session.proof->has_only_user;
  return session.tenancy != nullptr || (closes_on_removal && !session.is_controller_listener);
}

bool closes_on_removal(const Services& services) {
  return services.config.value("muir.connections.close.on.removal") == "true";
}

std::string_view removed_from_cluster(const MetadataImage& cluster, const Session& session, bool closes_on_removal) {
  if (session.proof == nullptr || has_users_of_tenant(session)) return {};
  const ClientProof& proof = *session.proof;
  if (proof.password && !cluster.scram.has_user(proof.password->user, proof.earlier_deletions)) return kUserDeleted;
  if (!ends_with_credentials(session, closes_on_removal)) return {};
  if (proof.password && !proof.password->holds_in(cluster.scram)) return kPasswordRemoved;
  if (proof.token_id.empty()) return {};
  // A client whose token expires earlier than it was told has to log in again, and then gets the shorter session.
  const auto* const token = cluster.delegation_tokens.all().find(proof.token_id);
  const bool is_valid = token != nullptr && (*token)->expiration_timestamp >= proof.token_expires_at_ms;
  return is_valid ? std::string_view() : "the delegation token was expired";
}

}  // namespace muir::server
