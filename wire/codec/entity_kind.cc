#include "wire/codec/entity_kind.h"

#include <iterator>

namespace muir::wire {
namespace {

// In the order of the enumerators.
constexpr std::string_view kKindNames[] = {"opaque",
                                           "topic_name",
                                           "topic_id",
                                           "topic_regex",
                                           "group",
                                           "transactional_id",
                                           "transactional_id_regex",
                                           "producer_id",
                                           "node_id",
                                           "directory_id",
                                           "log_dir",
                                           "cluster_id",
                                           "host",
                                           "port",
                                           "principal",
                                           "principal_name",
                                           "token_id",
                                           "client_id",
                                           "client_host",
                                           "client_address",
                                           "client_port",
                                           "acl_host",
                                           "error_message",
                                           "acl_resource_name",
                                           "config_resource_name",
                                           "quota_entity_name",
                                           "coordinator_key",
                                           "member_subscription",
                                           "member_assignment",
                                           "embedded_request",
                                           "embedded_response",
                                           "embedded_principal",
                                           "rack",
                                           "fetch_session",
                                           "config_value"};
static_assert(std::size(kKindNames) == static_cast<std::size_t>(EntityKind::config_value) + 1);

}  // namespace

std::string_view name(EntityKind kind) {
  const auto index = static_cast<std::size_t>(kind);
  return index < std::size(kKindNames) ? kKindNames[index] : "unknown";
}

}  // namespace muir::wire
