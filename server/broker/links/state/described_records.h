#pragma once

#include <optional>
#include <vector>

#include "server/coordinator/machine/effects.h"
#include "wire/schema/consumer_group_describe_response.h"
#include "wire/schema/describe_groups_response.h"
#include "wire/schema/describe_share_group_offsets_response.h"
#include "wire/schema/describe_transactions_response.h"
#include "wire/schema/share_group_describe_response.h"
#include "wire/schema/streams_group_describe_response.h"

// Turns descriptions into the records that the source's internal topics could have.  They have the source's names, and
// no timestamps.
namespace muir::server {

struct DescribedGroupRecords {
  std::vector<CoordinatorRecord> records;
  bool has_members = false;  // Otherwise they have to join again.
};

// Only a stable consumer group keeps its members.  The descriptions of the others lack the generation, the partitions
// that a member still has to give up, or parts of the topology.
DescribedGroupRecords described_records(const wire::DescribeGroupsResponse::DescribedGroup& group);
DescribedGroupRecords described_records(const wire::ConsumerGroupDescribeResponse::DescribedGroup& group);
DescribedGroupRecords described_records(const wire::ShareGroupDescribeResponse::DescribedGroup& group);
DescribedGroupRecords described_records(const wire::StreamsGroupDescribeResponse::DescribedGroup& group);

// Returns the record that keeps the group from initializing its share partitions again.
using DescribedShareOffsets = wire::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup;
CoordinatorRecord initialized_shares_record(const DescribedShareOffsets& group);

// Unless the source `shows_offsets`, any open transaction may have some.  A state that Kafka does not have gives a
// record that cannot be read.
CoordinatorRecord described_record(const wire::DescribeTransactionsResponse::TransactionState& transaction,
                                   bool shows_offsets);

}  // namespace muir::server
