#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "server/coordinator/machine/state_machine.h"
#include "server/coordinator/share_group/share_group.h"
#include "wire/base/result.h"

// The records of share groups in __consumer_offsets: server/coordinator/share-group-state.md.
namespace muir::server {

enum class ShareRecordType : std::int16_t {
  member_metadata = 10,
  group_metadata = 11,
  target_metadata = 12,
  target_member = 13,
  current_assignment = 14,
  state_partitions = 15,
};

// A decoded record.
struct ShareGroupRecord {
  ShareRecordType type = ShareRecordType::group_metadata;
  std::string group_id;
  std::string member_id;  // Empty if the key has none.
  bool is_tombstone = false;
  std::function<void(ShareGroup&)> apply;  // Views the bytes of the record.
};

// Fails with a wire::Errc if the key or the value does not match its type and version.
Result<ShareGroupRecord> parse_share_group_record(const ReplayedRecord& record);

// Adds the records of one group to the effects of a command.
class ShareGroupWriter {
 public:
  // Both arguments outlive the writer.
  ShareGroupWriter(std::string_view group_id, Effects& effects) : group_id_(group_id), effects_(effects) {}

  void member_metadata(std::string_view member_id, const ShareMemberMetadata& metadata);
  void group_metadata(std::int32_t epoch, std::int64_t metadata_hash);
  void target_metadata(std::int32_t epoch, std::int64_t timestamp);
  void target_member(std::string_view member_id, const SharedPartitions& partitions);
  void current_assignment(std::string_view member_id, const ShareMemberAssignment& assignment);
  void state_partitions(const StateTopics& topics);

  // Both write their tombstones in the order that Kafka requires when it loads them.
  void remove_member(std::string_view member_id);
  void remove_empty_group();

 private:
  const std::string_view group_id_;
  Effects& effects_;
};

}  // namespace muir::server
