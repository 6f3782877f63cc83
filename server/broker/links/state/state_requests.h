#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "server/broker/links/source/link_names.h"
#include "server/broker/links/source/source_cluster.h"
#include "server/broker/links/state/state_entry.h"
#include "wire/schema/fetch_response.h"

// The requests with which a link finds the groups and transactions of its source.
namespace muir::server {

// Runs `work` for each index below `count`, several at a time.  Returns the first error, after all have ended.
using IndexedWork = std::function<Task<LinkResult<>>(std::size_t)>;
Task<LinkResult<>> run_for_each_index(std::size_t count, const IndexedWork& work);

enum class StateAccess : std::uint8_t {
  absent,
  hidden,   // The source does not describe the topic to this login, or does not keep all of its state there.
  visible,  // Reading it may still be denied.
};

Task<LinkResult<>> refresh_state_topics(SourceCluster& source);
// Uses the metadata of the last refresh.
LinkResult<StateAccess> access_to(const SourceCluster& source, FollowedTopic topic);
// Returns whether __consumer_offsets is among the partitions of a described transaction that has offsets.  A source
// that has transactions without __transaction_state is not Kafka, and is not expected to do that.
bool shows_offsets_of_transactions(const SourceCluster& source);
// Returns whether an error says that this login cannot read a topic.
bool denies_reading(wire::ErrorCode error);

// Fetches from these offsets, by partition, without waiting.  The caller has seen the partitions in the layout.
Task<LinkResult<Received<wire::FetchResponse>>> fetch_state(SourceCluster& source, NodeId leader, FollowedTopic topic,
                                                            const std::map<std::int32_t, std::int64_t>& offsets);

struct ListedState {
  NodeId coordinator = kNoNode;
  std::string type;  // The type of a group in lower case.  Empty for a transactional id.

  auto operator<=>(const ListedState&) const = default;
};
using StateListing = std::map<std::string, ListedState>;  // By the source's name.

// Lists the groups, or the transactional ids, that are in the link's scope.  The error is final if the source lacks the
// API.
Task<LinkResult<StateListing>> list_state(SourceCluster& source, const LinkNames& names, FollowedTopic topic);

LinkError state_is_too_large(const SourceCluster& source);

}  // namespace muir::server
