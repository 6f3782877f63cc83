#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include "server/coordinator/machine/state_machine.h"
#include "server/coordinator/streams_group/group.h"

// The records of streams groups in __consumer_offsets: server/coordinator/consumer-offsets.md.
namespace muir::server::streams {

bool is_streams_record(std::int16_t type);

// A decoded record.  The value of a tombstone has the type of the record, and no content.
struct Record {
  struct TargetEpoch {
    std::int32_t epoch = 0;
    std::int64_t timestamp_ms = 0;
  };
  using TopologyPtr = std::shared_ptr<const Topology>;

  std::string group_id;
  std::string member_id;  // Empty in the records about the whole group.
  bool is_tombstone = false;
  std::variant<GroupMetadata, TopologyPtr, TargetEpoch, MemberMetadata, Tasks, CurrentAssignment> value;
};

// Returns nullopt if the record cannot be decoded.
std::optional<Record> parse_record(const ReplayedRecord& record);

// Adds the records of one group to the effects of a command.
class RecordWriter {
 public:
  RecordWriter(std::string_view group_id, Effects& effects) : group_id_(group_id), effects_(effects) {}

  void group_metadata(const GroupMetadata& metadata);
  void topology(const Topology& topology);
  void target_epoch(std::int32_t epoch, std::int64_t timestamp_ms);
  void member_metadata(std::string_view member_id, const MemberMetadata& metadata);
  void target(std::string_view member_id, const Tasks& tasks);
  void current(std::string_view member_id, const CurrentAssignment& current);

  // Both write their tombstones in the order that Kafka requires.  A group is removed when it has no members.
  void remove_member(std::string_view member_id);
  void remove_group();

 private:
  template <class Key>
  void add(std::optional<OwnedBytes> value, std::string_view member_id = {});

  std::string_view group_id_;
  Effects& effects_;
};

}  // namespace muir::server::streams
