#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "auth/acl/principal.h"
#include "auth/acl/recently_allowed.h"
#include "server/config/keys/endpoint.h"
#include "server/request/shard_affinity.h"
#include "wire/base/clock.h"
#include "wire/base/ids.h"

namespace muir::auth {
struct AccessToken;
}  // namespace muir::auth

namespace muir::server {

struct ClientProof;
class ClientThrottle;
class FetchCancellation;
struct FetchVerdicts;
class HttpSession;
class ProxySession;
class SaslSession;
class Tenant;
class TenantSession;

// The state of one connection that its requests use.  Owner: the connection, on its shard.  The connection may move
// to another shard between two requests.
struct Session {
  std::uint64_t connection_id = 0;
  Instant opened_at{};
  std::string listener_name;
  SecurityProtocol security_protocol = SecurityProtocol::PLAINTEXT;
  bool is_controller_listener = false;
  std::uint16_t local_port = 0;  // The port that the client has connected to.
  std::string server_name;       // The host name that the client has asked for by SNI, in lower case; may be empty.
  std::shared_ptr<TenantSession> tenancy;  // Null before the first request, and on a listener of the operator.
  const Tenant* tenant = nullptr;          // Owned by `tenancy`, replaced between requests.  Null: stored names.
  std::shared_ptr<ProxySession> proxied;   // The connections to upstream brokers; null except in a proxy.
  std::shared_ptr<HttpSession> http;       // Null unless the client speaks HTTP.
  std::string client_host;
  std::uint16_t client_port = 0;
  std::shared_ptr<const auth::AccessToken> access_token;  // Null unless one of Strimzi's OAuth handlers accepted it.
  std::shared_ptr<ClientProof> proof;  // Null unless the client has used a stored password, a token or a certificate.
  auth::Principal principal;
  auth::RecentlyAllowed recently_allowed;         // The recent permissions of this principal.
  std::shared_ptr<FetchVerdicts> fetch_verdicts;  // Null unless a remote authorizer decides about its fetches.
  void become(auth::Principal new_principal) {
    principal = std::move(new_principal);
    recently_allowed.forget();
    fetch_verdicts = nullptr;
  }
  std::string client() const { return client_host + ":" + std::to_string(client_port); }
  // The broker whose heartbeats arrive on this connection, and its epoch; kNoNode: none.
  NodeId heartbeats_of = kNoNode;
  std::int64_t heartbeat_epoch = -1;
  bool is_forwarded = false;          // It belongs to a client whose request a broker forwarded (KIP-590).
  bool is_authenticated = false;      // Until it is, only ApiVersions and the SASL requests are served.
  std::shared_ptr<SaslSession> sasl;  // The state of the login; null on a listener without SASL.
  std::string client_software_name = "unknown";
  std::string client_software_version = "unknown";
  std::shared_ptr<FetchCancellation> waiting_fetch;  // Cancelled when the connection ends; null if none waits.
  std::shared_ptr<ClientThrottle> throttle;  // The quotas of its requests; null before the first request with quotas.
  Instant muted_until{};                     // No request is read before this time, after a quota was exceeded.
  // Set when the connection ends while a request still waits, and by a request whose response is the last one.
  bool is_closed = false;
  // Limits the records that the next response has in memory, because the client may not read it at once.
  std::int32_t held_records_bytes_max = INT32_MAX;
  ShardAffinity affinity;
};

}  // namespace muir::server
