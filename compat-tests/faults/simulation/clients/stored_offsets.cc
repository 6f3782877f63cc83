#include "compat-tests/faults/simulation/clients/stored_offsets.h"

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "wire/schema/offset_commit_request.h"
#include "wire/schema/offset_commit_response.h"
#include "wire/schema/offset_fetch_request.h"
#include "wire/schema/offset_fetch_response.h"

namespace muir::simulation {

wire::ErrorCode store_group_offset(ClusterClient& client, const std::string& group, const PartitionName& partition,
                                   std::int64_t offset) {
  Connection* const coordinator = client.coordinator(CoordinatorType::group, group);
  if (coordinator == nullptr) return kRequestNotSent;
  wire::OffsetCommitRequest request{.group_id = group};
  request.topics.push_back({.name = partition.topic});
  request.topics.front().partitions.push_back({.partition_index = partition.index, .committed_offset = offset});
  const auto response = coordinator->call<wire::OffsetCommitResponse>(request, 8);
  if (!response) return kResponseMissing;
  return sole_result(sole_result(response->topics, "OffsetCommit").partitions, "OffsetCommit").error_code;
}

std::optional<std::int64_t> fetch_stable_offset(ClusterClient& client, const std::string& group,
                                                const PartitionName& partition) {
  Connection* const coordinator = client.coordinator(CoordinatorType::group, group);
  if (coordinator == nullptr) return std::nullopt;
  wire::OffsetFetchRequest request{.group_id = group, .require_stable = true};
  request.topics->push_back({.name = partition.topic, .partition_indexes = {partition.index}});
  const auto response = coordinator->call<wire::OffsetFetchResponse>(request, 7);
  if (!response || !check_success(response->error_code, "OffsetFetch", group)) return std::nullopt;
  const auto& result = sole_result(sole_result(response->topics, "OffsetFetch").partitions, "OffsetFetch");
  if (!check_success(result.error_code, "OffsetFetch", group, {wire::ErrorCode::UNSTABLE_OFFSET_COMMIT}))
    return std::nullopt;
  return result.committed_offset;
}

std::int64_t await_stable_offset(ClusterClient& client, const std::string& group, const PartitionName& partition) {
  std::optional<std::int64_t> offset;
  client.insist("fetch a stable offset of the group " + group, [&] {
    offset = fetch_stable_offset(client, group, partition);
    return offset.has_value();
  });
  return *offset;
}

}  // namespace muir::simulation
