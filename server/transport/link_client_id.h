#pragma once

#include <optional>
#include <string>
#include <string_view>

// The connections of a link lead to another cluster, which may be as old as Kafka 2.1 and is not trusted.  Their client
// id names that cluster.  They begin with an older ApiVersions, and the limit of responses also applies to Fetch.  Each
// one checks the cluster id of its node, because a source can advertise any address, such as one of this cluster.
namespace muir::server {

inline constexpr std::string_view kLinkClientPrefix = "muir-link-from-";

// `cluster_id` is empty before the link exists.
inline std::string link_client_id(std::string_view cluster_id) {
  return std::string(kLinkClientPrefix).append(cluster_id);
}

// Returns nothing for the client id of any other connection.
inline std::optional<std::string_view> linked_cluster_of(std::string_view client_id) {
  if (!client_id.starts_with(kLinkClientPrefix)) return std::nullopt;
  return client_id.substr(kLinkClientPrefix.size());
}

}  // namespace muir::server
