#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/machine/effects.h"
#include "server/metadata/calls/link_json.h"
#include "server/metadata/links/link_messages.h"

// The calls of a link's driver to the leaders of partitions (server/broker/links/formats.md).
namespace muir::server {

inline constexpr std::string_view kImportDescribe = "import.describe";  // Returns what an import would conflict with.
inline constexpr std::string_view kImportWrite = "import.write";        // Writes entries to an internal topic.
inline constexpr std::string_view kImportReset = "import.reset";        // Lowers epochs in __consumer_offsets.
inline constexpr std::string_view kImportMark = "import.mark";          // Ends open transactions.
inline constexpr std::string_view kImportFinish = "import.finish";      // The same after the promotion.
inline constexpr std::string_view kImportWipe = "import.wipe";          // Removes the state of the link's scope.

inline constexpr std::size_t kImportEntryBytesMax = 4 << 20;

// A record is an array of its key and its value, in base64.  It is no tombstone.
boost::json::value to_link_json(const CoordinatorRecord& record);
bool read_link_json(const boost::json::value& json, CoordinatorRecord& out);

// The offsets of a group in one open transaction.
struct ImportedOffsets {
  std::int64_t producer_id = -1;
  std::int16_t epoch = -1;
  std::vector<CoordinatorRecord> records;
};
BOOST_DESCRIBE_STRUCT(ImportedOffsets, (), (producer_id, epoch, records))

// The records of one group or transactional id in one partition of an internal topic.
struct ImportEntry {
  std::string id;
  std::vector<CoordinatorRecord> records;
  std::vector<ImportedOffsets> pending;
  std::optional<std::int16_t> interrupted_epoch;  // See InterruptedProducer.
  // A large entry comes in pieces.  They do not remove the offsets and share states that the group has here.
  bool is_first = true;
  bool is_last = true;
};
BOOST_DESCRIBE_STRUCT(ImportEntry, (), (id, records, pending, interrupted_epoch, is_first, is_last))

struct ImportMarker {
  std::int64_t producer_id = -1;
  std::int16_t epoch = 0;
  bool is_commit = false;
  std::int64_t before = 0;  // It applies only to a transaction that begins before this offset.

  bool operator==(const ImportMarker&) const = default;
};
BOOST_DESCRIBE_STRUCT(ImportMarker, (), (producer_id, epoch, is_commit, before))

// The work for one partition.
struct ImportPart {
  Uuid topic_id;
  std::int32_t partition = 0;
  std::vector<ImportEntry> entries;
  std::vector<ImportMarker> markers;
};
BOOST_DESCRIBE_STRUCT(ImportPart, (), (topic_id, partition, entries, markers))

// The epochs with which a producer and its coordinator continue.
struct ImportedProducer {
  std::int64_t id = -1;
  std::int16_t epoch = 0;
  std::int32_t coordinator_epoch = 0;
};
BOOST_DESCRIBE_STRUCT(ImportedProducer, (), (id, epoch, coordinator_epoch))

struct ImportCall {
  std::int64_t phase_version = -1;  // It also identifies the phase.
  bool is_failover = false;
  std::vector<ImportPart> parts;
  std::vector<ImportedProducer> producers;  // For `import.reset` and `import.wipe`.
  std::string prefix;                       // For a link of all tenants: the call is about this one.
  // `import.wipe` removes only these ids, those of `producers`, and those with a transaction in a copy.
  std::optional<std::set<std::string>> ids;
  std::vector<LinkRange> discarded;  // `import.wipe` moves the offsets of other groups to the beginning of these.
};
BOOST_DESCRIBE_STRUCT(ImportCall, (), (phase_version, is_failover, parts, producers, prefix, ids, discarded))

// A response is a list of these, one for each part.
struct ImportReply {
  std::vector<std::string> used_ids;                 // Clients of this cluster use them, so an import leaves them.
  std::map<std::string, std::int64_t> producer_ids;  // By transactional id.
  std::int64_t message_bytes_max = 0;
  std::optional<std::int64_t> state_room;  // The bytes that the tenant may add on this broker.
};
BOOST_DESCRIBE_STRUCT(ImportReply, (), (used_ids, producer_ids, message_bytes_max, state_room))

// These return a little more than the size in a batch.
std::size_t import_bytes_of(const CoordinatorRecord& record);
std::size_t import_bytes_of(const ImportEntry& entry);

// Returns whether a topic with this max.message.bytes accepts the record.
bool fits_into_topic(const CoordinatorRecord& record, std::int64_t message_bytes_max);

// Cuts an entry into pieces of about `bytes_max` at most.  Larger records are left out.
std::vector<ImportEntry> split_import_entry(ImportEntry entry, std::size_t bytes_max = kImportEntryBytesMax);

}  // namespace muir::server
