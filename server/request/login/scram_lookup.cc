#include "server/request/login/scram_lookup.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "auth/sasl/made_up_credential.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/client_proof.h"
#include "server/request/login/sasl_session.h"
#include "server/request/login/tenant_logins.h"
#include "server/request/login/token_requests.h"
#include "server/request/services.h"
#include "server/request/tenancy.h"
#include "server/request/token_credentials.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

using auth::ScramMechanism;

// Returns the secret that the made-up credentials of unknown users are derived from.  It has to outlive the process and
// be the same on all brokers, so that the salt of a user who does not exist never changes.  It is derived from the
// operator's delegation token key if that is set, otherwise from the credentials of two users, so that no single user
// knows it.  Without users nobody can authenticate, and any secret will do.
OwnedBytes made_up_secret(const Services& services, const Session& session, const ScramImage& scram) {
  if (session.tenant != nullptr) return session.tenant->derive_key("made-up credentials");
  if (services.token_credentials.are_enabled()) return services.token_credentials.hmac_of("made-up credentials");
  const auto& credentials = scram.all();
  if (credentials.empty()) {
    static const OwnedBytes of_this_process = auth::random_bytes(32);
    return of_this_process;
  }
  OwnedBytes keys = (*credentials.begin()->second).server_key;
  const OwnedBytes& last = (*credentials.last().second).server_key;
  keys.insert(keys.end(), last.begin(), last.end());
  return auth::hash(auth::Digest::sha_256, keys);
}

// A client that has chosen a tenant by its address logs in as a user of that tenant.
MetadataImagePtr image_with_users(const Services& services, const Session& session) {
  return has_tenant_by_address(session) ? session.tenant->access() : services.metadata.image();
}

auth::ScramLookup stored_credentials(Services& services, const Session& session, ScramMechanism mechanism) {
  const auto number = static_cast<std::int8_t>(mechanism);
  auth::ScramLookup lookup;
  lookup.user = [&services, &session, number](std::string_view user) {
    const auto image = image_with_users(services, session);
    const auto& all = image->scram.all();
    const ScramKey key{number, std::string(user)};
    auto at = all.lower_bound(key);
    if (at == all.end()) at = all.begin();  // Use the next user's credential instead, which takes the same time.
    if (at == all.end()) return auth::ScramFound{};
    const ScramCredential& stored = *at->second;
    return auth::ScramFound{{stored.salt, stored.stored_key, stored.server_key, stored.iterations}, at->first == key};
  };
  lookup.token = [&session](std::string_view id) { return session.sasl->token(id); };
  lookup.made_up = [&services, &session, mechanism, number](std::string_view user) {
    const auto image = image_with_users(services, session);
    const OwnedBytes secret = made_up_secret(services, session, image->scram);
    const auth::ScramShape shape = image->scram.shapes().choose(number, auth::chance_of(mechanism, secret, user));
    return auth::made_up_credential(mechanism, secret, user, shape);
  };
  return lookup;
}

struct PasswordCandidate {
  bool matches(std::string_view password) const {
    const auth::ScramCredential& stored = found.credential;
    const auto derived = auth::scram_credential(mechanism, password, stored.salt, stored.iterations);
    return auth::equal_in_constant_time(derived.stored_key, stored.stored_key) && found.is_of_user;
  }

  ScramMechanism mechanism;
  auth::ScramFound found;
  bool is_current;  // Its password is the one that was set last.
  bool is_offered;  // The listener has its mechanism.
};

// Returns the user's credential, or a made-up one, for each mechanism that any user has.
std::vector<PasswordCandidate> password_candidates(Services& services, const Session& session, std::string_view user) {
  std::vector<PasswordCandidate> candidates;
  const MetadataImagePtr image = image_with_users(services, session);
  const auto& all = image->scram.all();
  const SaslListenerConfig& listener = session.sasl->config();
  const bool accepts_all = has_tenant_by_address(session) && listener.find("PLAIN") != nullptr;
  for (const ScramMechanism mechanism : auth::kScramMechanisms) {
    const auto number = static_cast<std::int8_t>(mechanism);
    const auto first = all.lower_bound(ScramKey{number, ""});
    if (first == all.end() || first->first.mechanism != number) continue;
    const auth::ScramLookup lookup = stored_credentials(services, session, mechanism);
    auth::ScramFound found = lookup.user(user);
    auth::ScramCredential made_up = lookup.made_up(user);
    if (!found.is_of_user) found.credential = std::move(made_up);
    const auto* const stored = all.find(ScramKey{number, std::string(user)});
    candidates.push_back({mechanism, std::move(found), stored != nullptr && !(*stored)->is_superseded,
                          accepts_all || listener.find(to_text(mechanism)) != nullptr});
  }
  std::ranges::stable_partition(candidates, [](const auto& one) { return one.is_current; });
  return candidates;
}

}  // namespace

auth::ScramLookup scram_lookup(Services& services, Session& session, ScramMechanism mechanism) {
  auth::ScramLookup lookup = stored_credentials(services, session, mechanism);
  lookup.user = [&session, find = std::move(lookup.user)](std::string_view user) {
    auth::ScramFound found = find(user);
    PasswordProof password{std::string(user), password_id(found.credential.stored_key)};  // Also for an unknown user.
    ClientProof& proof = ClientProof::of(session);
    const bool is_other_user = session.is_authenticated && user != session.principal.name;
    if (found.is_of_user && !is_other_user) proof.password = std::move(password);
    return found;
  };
  return lookup;
}

Task<void> find_token(Services& services, Session& session, ByteView message) {
  const auto mechanism = auth::parse_scram_mechanism(session.sasl->mechanism());
  if (!mechanism || !services.token_credentials.are_enabled()) co_return;
  if (session.tenancy != nullptr) co_return;  // Delegation tokens belong to the operator's cluster.
  const auto first = auth::parse_scram_client_first(as_text(message));
  if (!first || !first->is_token_authenticated) co_return;
  const auto image = services.metadata.image();
  const auto* token = image->delegation_tokens.all().find(first->user);
  if (token == nullptr) co_return;
  auth::ScramCredential credential = co_await services.token_credentials.find(*mechanism, first->user);
  std::string owner(split_principal((*token)->owner).second);
  ClientProof& proof = ClientProof::of(session);
  proof.token_id = first->user;
  proof.token_expires_at_ms = (*token)->expiration_timestamp;
  session.sasl->set_token(first->user, {std::move(credential), std::move(owner), (*token)->expiration_timestamp});
}

Task<bool> is_password_of_scram_user(Services& services, Session& session, const auth::UserPassword& login) {
  const std::vector<PasswordCandidate> candidates = password_candidates(services, session, login.user);
  if (candidates.empty() || login.password.empty()) co_return false;
  const PasswordCandidate* right = nullptr;
  bool is_offered = false;
  const std::function<void()> derive = [&] {
    for (const PasswordCandidate& one : candidates) {
      if ((right != nullptr && is_offered) || !one.matches(login.password)) continue;
      if (one.is_current) right = &one;
      is_offered |= one.is_offered;
    }
  };
  if (has_tenant_by_address(session)) {
    co_await run_login_step(services, session, *session.tenant, derive);
  } else {
    co_await services.login_pool.run_for(nullptr, derive);
  }
  if (right == nullptr || !is_offered) co_return false;
  ClientProof::of(session).password = PasswordProof{login.user, password_id(right->found.credential.stored_key), true};
  co_return true;
}

}  // namespace muir::server
