#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "auth/acl/operation.h"
#include "server/metadata/image/config_resource.h"
#include "wire/codec/error_code.h"
#include "wire/schema/api_key.h"

namespace muir::server {

// The clients that may use an API at all.  Each includes those before it.
enum class Audience : std::uint8_t {
  direct,          // Only clients without a tenant that connect to a node.  A proxy that checks access rejects it.
  operators,       // Clients without a tenant, also behind a proxy.
  direct_tenants,  // Also the tenants of a broker, which shows them only their part.  A proxy cannot do that.
  everybody,
};

// The effect of a request on a cluster.  It decides which requests a proxy holds during the switch of a link.
enum class RequestEffect : std::uint8_t {
  none,           // It changes nothing that a link copies, and an outdated response does no harm.
  read,           // Its response can move the position of a consumer, or decide about a transaction.
  waiting_write,  // It can change the cluster, and waits for records or for other clients.
  write,
  metadata_write,  // It counts against the max.changes.per.second of a tenant.
  topic_mutation,  // Its entries count against the max.topic.mutations.per.second of a tenant.
};

// The operations that one API needs.  UNKNOWN means that it needs none.
struct ApiPermissions {
  auth::Operation cluster{};
  auth::Operation transactional_id{};
  auth::Operation group{};
  auth::Operation topic{};        // On each topic that the request names.
  auth::Operation shown_topic{};  // On each topic that the response has, or of which it has details.
  auth::Operation configs{};      // On each topic or group whose settings it names, and on the cluster for other ones.
  auth::Operation or_cluster{};   // On the cluster.  It replaces the others.
  // On the cluster.  It replaces the others in the form of a client API that nodes send, such as a follower's Fetch.
  auth::Operation as_node{};
  bool loads_topics = false;  // The handler itself loads a remote authorizer's verdicts about topics.
};

// Brokers, controllers, tenants and the proxy all go by these rows.  An API without one has these defaults.
struct ApiRow {
  wire::ApiKey api{};
  Audience audience = Audience::direct;
  RequestEffect effect = RequestEffect::write;
  ApiPermissions permissions{};
};

// The last element stands for all higher keys.
extern const std::array<ApiRow, 128> kApiRowsByKey;

inline const ApiRow& api_row(wire::ApiKey api) {
  const auto key = static_cast<std::size_t>(api);
  return key < kApiRowsByKey.size() ? kApiRowsByKey[key] : kApiRowsByKey.back();
}

inline const ApiPermissions& permissions_of(wire::ApiKey api) { return api_row(api).permissions; }
inline bool changes_metadata(wire::ApiKey api) { return api_row(api).effect >= RequestEffect::metadata_write; }
inline bool fetches_records(wire::ApiKey api) { return api == wire::ApiKey::FETCH || api == wire::ApiKey::SHARE_FETCH; }

inline bool is_part_of_login(wire::ApiKey api) {
  return api == wire::ApiKey::API_VERSIONS || api == wire::ApiKey::SASL_HANDSHAKE ||
         api == wire::ApiKey::SASL_AUTHENTICATE;
}

// Returns the resource on which ApiPermissions::configs is needed for the settings of this type and name.
inline auth::Resource resource_of_settings(ConfigResourceType type, std::string_view name) {
  if (type == ConfigResourceType::TOPIC) return {auth::ResourceType::TOPIC, name};
  if (type == ConfigResourceType::GROUP) return {auth::ResourceType::GROUP, name};
  return auth::kCluster;
}

inline wire::ErrorCode authorization_error(auth::ResourceType type) {
  switch (type) {
    case auth::ResourceType::TOPIC:
      return wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    case auth::ResourceType::GROUP:
      return wire::ErrorCode::GROUP_AUTHORIZATION_FAILED;
    case auth::ResourceType::TRANSACTIONAL_ID:
      return wire::ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    default:
      return wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
  }
}

}  // namespace muir::server
