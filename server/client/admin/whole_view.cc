#include "server/client/admin/whole_view.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/client/admin/acls.h"
#include "server/client/connection/cluster_layout.h"
#include "wire/schema/describe_transactions_request.h"
#include "wire/schema/describe_transactions_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

// Tries to describe the resources with these names, and returns whether one is denied.
using IsAnyDenied = OperationResult<bool> (*)(ClusterConnection&, const std::vector<std::string>&);

constexpr const char* kNameWithoutAcl = ".muir-checks-access";

OperationResult<bool> is_any_topic_denied(ClusterConnection& cluster, const std::vector<std::string>& names) {
  const auto layout = read_layout(cluster, names);
  if (!layout) return layout.error();
  return std::ranges::any_of(layout->topics, [](const auto& topic) {
    return topic.second.error_code == ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  });
}

OperationResult<bool> is_any_transaction_denied(ClusterConnection& cluster, const std::vector<std::string>& ids) {
  const wire::DescribeTransactionsRequest request{.transactional_ids = {ids.begin(), ids.end()}};
  const auto response = cluster.call<wire::DescribeTransactionsResponse>(kAnyBroker, request);
  if (!response) return response.error();
  return std::ranges::any_of(response->transaction_states, [](const auto& state) {
    return state.error_code == ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
  });
}

// There is no authorizer, or one that keeps its rules elsewhere.
bool has_no_acls(const OperationError& error) {
  return error.code == ErrorCode::SECURITY_DISABLED || error.code == ErrorCode::UNSUPPORTED_VERSION ||
         error.code == ErrorCode::UNKNOWN_SERVER_ERROR;
}

// If a resource is hidden, then so is a name that no ACL has, or the name or the prefix of some ACL.
OperationResult<> check_sees_all(ClusterConnection& cluster, auth::ResourceType type, IsAnyDenied is_any_denied,
                                 const OperationError& partial) {
  auto is_denied = is_any_denied(cluster, {kNameWithoutAcl});
  if (!is_denied) return is_denied.error();
  if (*is_denied) return partial;
  const auto names = read_names_with_acls(cluster, type);
  if (!names && names.error().code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED) return partial;
  if (!names && !has_no_acls(names.error())) return names.error();
  if (!names || names->empty()) return {};
  is_denied = is_any_denied(cluster, *names);
  if (!is_denied) return is_denied.error();
  if (*is_denied) return partial;
  return {};
}

OperationError partial_view(ErrorCode code, std::string_view resources) {
  return refused(code, "",
                 fmt::format("Some {0} may be hidden from this user. It needs Describe on the cluster and on all {0}.",
                             resources));
}

}  // namespace

OperationResult<> check_sees_all_topics(ClusterConnection& cluster) {
  return check_sees_all(cluster, auth::ResourceType::TOPIC, is_any_topic_denied,
                        partial_view(ErrorCode::TOPIC_AUTHORIZATION_FAILED, "topics"));
}

OperationResult<> check_sees_all_transactions(ClusterConnection& cluster) {
  return check_sees_all(cluster, auth::ResourceType::TRANSACTIONAL_ID, is_any_transaction_denied,
                        partial_view(ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "transactional ids"));
}

}  // namespace muir::server::operations
