#include "compat-tests/bench/group_load/group_member.h"

#include "wire/schema/offset_commit_request.h"
#include "wire/schema/offset_commit_response.h"

namespace muir::compat {

using wire::ErrorCode;

ByteView GroupMember::next_request(std::int32_t correlation_id) {
  if (!is_unsent_) return {};
  is_unsent_ = false;
  writer_.patch_int32(server::kCorrelationIdAt, correlation_id);
  return writer_.bytes();
}

server::ClientResult<server::LaneProgress> GroupMember::take_response(ByteView body) {
  is_idle_ = true;
  const auto taken = api_key_ == wire::ApiKey::OFFSET_COMMIT ? take_commit_response(body) : take_group_response(body);
  if (!taken) return taken.error();
  return server::LaneProgress{};
}

void GroupMember::begin_commits() {
  is_committing_ = true;
  commit();
}

void GroupMember::forget_membership() {
  member_id_.clear();
  epoch_ = 0;
  partitions_.clear();
}

void GroupMember::join_after_removal() {
  ++removals_;
  forget_membership();
  heartbeat();
}

void GroupMember::commit() {
  wire::OffsetCommitRequest request{
      .group_id = group_.id, .generation_id_or_member_epoch = epoch_, .member_id = member_id_};
  auto& topic = request.topics.emplace_back();
  topic.name = group_.topic.name;
  topic.topic_id = group_.topic.id;
  for (const std::int32_t partition : partitions_) {
    topic.partitions.push_back(
        {.partition_index = partition, .committed_offset = commits_ + 1, .committed_metadata = std::string_view()});
  }
  send(request);
}

server::ClientResult<> GroupMember::take_commit_response(ByteView body) {
  return receive<wire::OffsetCommitResponse>(body, [&](const wire::OffsetCommitResponse& response) {
    if (response.topics.size() != 1 || response.topics[0].partitions.size() != partitions_.size()) {
      return ErrorCode::CORRUPT_MESSAGE;
    }
    for (const auto& partition : response.topics[0].partitions) {
      if (partition.error_code != ErrorCode::NONE) return partition.error_code;
    }
    ++commits_;
    if (is_committing_) commit();
    return ErrorCode::NONE;
  });
}

}  // namespace muir::compat
