#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "server/coordinator/consumer_group/consumer_group.h"
#include "server/coordinator/machine/effects.h"
#include "wire/base/result.h"

// The records of consumer groups in __consumer_offsets (server/coordinator/consumer-offsets.md).
namespace muir::server::consumer {

enum class RecordType : std::int16_t {
  group_epoch = 3,
  partition_metadata = 4,  // Only Kafka 4.0 writes values of this type.
  member_metadata = 5,
  target_epoch = 6,
  member_target = 7,
  current_assignment = 8,
  resolved_regex = 16,
};

bool is_record_type(std::int16_t type);

// A decoded record.  Its names view the key.
struct ConsumerRecord {
  using Value = std::variant<std::monostate, GroupEpoch, MemberMetadata, TargetEpoch, Partitions, CurrentAssignment,
                             ResolvedRegex>;

  RecordType type = RecordType::group_epoch;
  std::string_view group_id;
  std::string_view name;       // The member id or the regular expression, if the type has one.
  std::optional<Value> value;  // Nullopt for a tombstone.  The value of partition_metadata is not decoded.
};

// Fails with a wire::Errc if the key or the value does not match its type and version.
Result<ConsumerRecord> parse_record(ByteView key, std::optional<ByteView> value);

// Adds records of one group to the effects of a command.
class RecordWriter {
 public:
  // `group_id` and `records` outlive this.
  RecordWriter(std::string_view group_id, std::vector<CoordinatorRecord>& records)
      : group_id_(group_id), records_(records) {}

  void write(const GroupEpoch& epoch);
  void write(const TargetEpoch& epoch);
  void write(std::string_view member_id, const MemberMetadata& metadata);
  void write(std::string_view member_id, const Partitions& target);
  void write(std::string_view member_id, const CurrentAssignment& current);
  void write(std::string_view regex, const ResolvedRegex& resolved);
  void write_tombstone(RecordType type, std::string_view name = {});
  void write_member_tombstones(std::string_view member_id);

  // These write a whole group, in the order that Kafka needs to load it.
  void write_group(const ConsumerGroup& group);
  void write_group_tombstones(const ConsumerGroup& group);

 private:
  void add(RecordType type, std::string_view name, std::optional<OwnedBytes> value);

  const std::string_view group_id_;
  std::vector<CoordinatorRecord>& records_;
};

// Returns an upper bound of the bytes that the records take in one batch.
std::size_t batch_bytes_of(const std::vector<CoordinatorRecord>& records);

// Allows several batches if the records are too large for one.  Each prefix of a command's records is a safe state: the
// target epoch follows the targets, and no member gets a partition that another one owns.
void split_if_large(Effects& effects);

}  // namespace muir::server::consumer
