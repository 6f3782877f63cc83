#include "server/client/admin/metadata_quorum.h"

#include "wire/schema/describe_quorum_request.h"

namespace muir::server::operations {

OperationResult<QuorumState> read_quorum(ClusterConnection& cluster, std::string_view address) {
  using wire::ErrorCode;
  constexpr std::string_view kSubject = "the metadata quorum";
  wire::DescribeQuorumRequest request;
  request.topics.push_back({.topic_name = "__cluster_metadata", .partitions = {{}}});
  const auto response = cluster.call<wire::DescribeQuorumResponse>(address, request);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE) return refused(response->error_code, kSubject, response->error_message);
  if (response->topics.empty() || response->topics[0].partitions.empty())
    return refused(ErrorCode::UNKNOWN_SERVER_ERROR, kSubject);
  const auto& quorum = response->topics[0].partitions[0];
  if (quorum.error_code != ErrorCode::NONE) return refused(quorum.error_code, kSubject, quorum.error_message);
  return QuorumState{{quorum, response->frame}, response->nodes};
}

}  // namespace muir::server::operations
