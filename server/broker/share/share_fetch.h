#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "server/broker/share/acknowledgement.h"
#include "server/broker/share/acquisition.h"
#include "server/broker/share/session_partitions.h"
#include "server/broker/share/share_group_settings.h"
#include "server/replica/directories/topic_id_partition.h"
#include "server/replica/fetching/fetch_wait.h"
#include "storage/disk/disk.h"

// The requests of ShareFetch and ShareAcknowledge to the share partitions, and their results.
namespace muir::server {

class Tenant;

struct ShareFetchQuery {
  std::string_view group_id;
  AcquireRequest acquire;  // records_max is for all partitions together.
  ShareGroupSettings settings;
  std::int64_t min_bytes = 1;
  std::int64_t max_bytes = 0;
  Instant deadline{};
  const Tenant* payer = nullptr;  // The client's tenant.  The share partitions count for its state.
};

// One partition of a share fetch.
struct ShareFetchItem {
  PartitionKey key;
  wire::ErrorCode error = wire::ErrorCode::NONE;
  bool must_respond = false;        // As in SessionPartition.
  bool has_failed_to_load = false;  // `error` is that of loading the state.
  Offset next_offset = kNoOffset;   // Where it was read; none while its state is loaded or all locks are taken.
  storage::FileSlice records;
  std::vector<AcquiredRange> acquired;
};

// One attempt of a share fetch to acquire records.  It visits the due partitions in turn, on their shards.
struct ShareFetchRound {
  const ShareFetchQuery& query;
  const std::shared_ptr<SessionPartitions>& session;
  const SessionPartitions::Turn& turn;
  Shard& shard;                     // Of the request.
  std::shared_ptr<FetchWait> wait;  // Belongs to `shard`.  Is woken when a partition has more to offer.
  bool only_locates = false;        // Sets next_offset, and acquires nothing.
  std::int64_t records_left = query.acquire.records_max;
  std::int64_t bytes_left = query.max_bytes;
  bool has_records = false;
  bool should_repeat = false;  // The records that were read could not be delivered, but later ones may.
  bool is_store_slow = false;  // A remote read has returned nothing, so the other partitions do not try.
};

// One partition of a request with acknowledgements.
struct AcknowledgeItem {
  PartitionKey key;
  std::vector<Acknowledgement> acknowledgements;
  AcknowledgeResult result;
};

}  // namespace muir::server
