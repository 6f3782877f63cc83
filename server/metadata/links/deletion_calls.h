#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "server/metadata/calls/link_call.h"
#include "server/metadata/calls/link_json.h"

namespace muir::server {

// The calls about deletions have the form of those about links (server/metadata/calls/private-calls.md).
inline constexpr std::string_view kDeletionChangeVerb = "undo.change", kKeptLogsVerb = "undo.survey";
inline constexpr std::string_view kKeptJoinVerb = "undo.join", kKeptReadVerb = "undo.read";
inline constexpr std::int16_t kLinksLevelOfUndo = 2;  // Nodes with this level of muir.links serve them.

template <class Body>
LinkCall deletion_call(std::string_view verb, const Body& body) {
  return {"topics", std::string(verb), to_link_json(body)};
}

inline constexpr std::string_view kNewReadersFinding = "new-readers";

// A client's request.  It selects the deletions that match all given fields.
struct DeletionQuery {
  std::string topic;  // For protections it is a pattern.
  std::string id;
  std::int64_t since_ms = -1;
  std::string tenant;  // The operator then uses the names of this tenant.
  std::string new_name;
  bool accepts_loss = false;
  std::string accepted;  // Empty, or kNewReadersFinding.
};
BOOST_DESCRIBE_STRUCT(DeletionQuery, (), (topic, id, since_ms, tenant, new_name, accepts_loss, accepted))

struct KeptLogsQuery {
  std::vector<Uuid> ids;
  bool prepares = false;  // The broker completes the logs, and removes none of them for a minute.
};
BOOST_DESCRIBE_STRUCT(KeptLogsQuery, (), (ids, prepares))

struct KeptRange {
  std::int64_t begin = -1;
  std::int64_t end = -1;
};
BOOST_DESCRIBE_STRUCT(KeptRange, (), (begin, end))

// One replica that a broker has kept.  By itself it would return the offsets from `start` to `end`.
struct KeptLog {
  Uuid id;
  std::int32_t partition = 0;
  std::int32_t broker = -1;
  std::int64_t broker_epoch = -1;
  Uuid directory;
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::int32_t leader_epoch = -1;
  bool is_whole = false;                          // No crash and no lack of space can have taken records.
  std::optional<std::set<std::int64_t>> aborted;  // See DeletionNote::Cut.  Not set if it is unknown.
  bool is_damaged = false;                        // Files are missing or shortened.
  bool is_fetching = false;                       // Records are still being copied from the tiered store.

  // The rest is only used for removed records.  Earlier releases do not send it.
  KeptRange removed;            // The replica knows that these were removed.
  std::vector<KeptRange> held;  // It has those of these ranges intact.  Sorted.
  bool knows_start = true;      // No earlier ones were removed.
  bool knows_end = true;        // No later ones.
  bool needs_store = false;     // The tiered store has records that the broker has tried to copy.
};
BOOST_DESCRIBE_STRUCT(KeptLog, (),
                      (id, partition, broker, broker_epoch, directory, start, end, leader_epoch, is_whole, aborted,
                       is_damaged, is_fetching, removed, held, knows_start, knows_end, needs_store))

// Asks a broker to extend its log `target` down to `start`, with the records of `sources`.
struct KeptJoin {
  KeptLog target;
  std::int64_t start = 0;
  std::vector<KeptLog> sources;
};
BOOST_DESCRIBE_STRUCT(KeptJoin, (), (target, start, sources))

// These two carry the arguments and the result of storage::read_kept_batches().
struct KeptReadQuery {
  Uuid id;
  std::int32_t partition = 0;
  Uuid directory;
  KeptRange wanted;
  std::int64_t position = 0;
  std::int64_t plain_end = 0;
};
BOOST_DESCRIBE_STRUCT(KeptReadQuery, (), (id, partition, directory, wanted, position, plain_end))

struct KeptReadResult {
  std::int64_t begin = -1;
  std::int64_t position = -1;
  std::string base64;
};
BOOST_DESCRIBE_STRUCT(KeptReadResult, (), (begin, position, base64))

struct TopicReturn {
  Uuid id;
  std::string name;
  std::vector<std::vector<KeptLog>> in_sync;  // By partition; the first leads.  Without any, it returns empty.
  std::int64_t source_epochs = -1;            // See leader_epochs_of_source().  Earlier releases do not send it.
};
BOOST_DESCRIBE_STRUCT(TopicReturn, (), (id, name, in_sync, source_epochs))

// A broker sends this to the controller, which makes all of it or nothing.
struct DeletionChange {
  std::string user;
  std::vector<Uuid> losing_records;  // These topics get a note.
  std::vector<Uuid> returning;       // These notes take no more records, because an undelete has prepared them.
  std::vector<Uuid> purged;
  std::vector<TopicReturn> returns;
  std::int64_t prepared_ms = 0;  // The controller's time before the logs of `returns` were prepared.
  std::vector<Uuid> ended;       // These notes get the outcome of the producer's transaction.
  std::int64_t producer_id = -1;
  bool is_commit = false;
  std::map<std::string, bool> protections;  // False removes a pattern.
  bool is_of_tenant = false;
  std::int32_t broker = -1;  // It reports the defaults of its file: see server/metadata/state/retention.h.
  std::map<std::string, std::string> file_defaults;
  std::string removed_prefix;                         // That of a deleted tenant: see resources_left_of().
  std::map<std::string, std::string> tenant_readers;  // By the id of a note.  One that has them keeps them.
};
BOOST_DESCRIBE_STRUCT(DeletionChange, (),
                      (user, losing_records, returning, purged, returns, prepared_ms, ended, producer_id, is_commit,
                       protections, is_of_tenant, broker, file_defaults, removed_prefix, tenant_readers))

struct DeletionOutcome {
  std::int64_t metadata_end = 0;
  std::int64_t now_ms = 0;
  std::int64_t retention_ms = 0;
};
BOOST_DESCRIBE_STRUCT(DeletionOutcome, (), (metadata_end, now_ms, retention_ms))

}  // namespace muir::server
