#pragma once

#include <optional>
#include <string>
#include <vector>

#include "storage/raft/messages.h"
#include "wire/base/bytes.h"
#include "wire/schema/begin_quorum_epoch_request.h"
#include "wire/schema/begin_quorum_epoch_response.h"
#include "wire/schema/end_quorum_epoch_request.h"
#include "wire/schema/end_quorum_epoch_response.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/vote_request.h"
#include "wire/schema/vote_response.h"

// The messages of the metadata quorum (storage/raft) as Kafka's requests and responses.  Strings of wire messages are
// views of the arguments.
namespace muir::server {

// Requests of other replicas.  They return nothing if the request does not name exactly the metadata log.
std::optional<storage::VoteRequest> read_request(const wire::VoteRequest& request);
std::optional<storage::BeginQuorumEpochRequest> read_request(const wire::BeginQuorumEpochRequest& request);
std::optional<storage::EndQuorumEpochRequest> read_request(const wire::EndQuorumEpochRequest& request);
std::optional<storage::QuorumFetchRequest> read_request(const wire::FetchRequest& request);

wire::VoteRequest to_message(const storage::VoteRequest& request, const std::string& cluster_id);
wire::BeginQuorumEpochRequest to_message(const storage::BeginQuorumEpochRequest& request,
                                         const std::string& cluster_id);
wire::EndQuorumEpochRequest to_message(const storage::EndQuorumEpochRequest& request, const std::string& cluster_id);
// The caller adds sizes, times and the high watermark.
wire::FetchRequest to_message(const storage::QuorumFetchRequest& request, const std::string& cluster_id);

// Responses to this replica's requests.  A response that does not name the metadata log is an error.
storage::VoteResponse read_response(const wire::VoteResponse& response);
storage::BeginQuorumEpochResponse read_response(const wire::BeginQuorumEpochResponse& response);
storage::EndQuorumEpochResponse read_response(const wire::EndQuorumEpochResponse& response);
storage::QuorumFetchResponse read_response(const wire::FetchResponse& response);

// `listener`: the leader's endpoint on this listener is told, or else its first.
wire::VoteResponse to_message(const storage::VoteResponse& response, const std::string& listener);
wire::BeginQuorumEpochResponse to_message(const storage::BeginQuorumEpochResponse& response,
                                          const std::string& listener);
wire::EndQuorumEpochResponse to_message(const storage::EndQuorumEpochResponse& response, const std::string& listener);
wire::FetchResponse to_message(const storage::QuorumFetchResponse& response, const std::string& listener,
                               ByteView records, Offset log_start_offset);

// Returns the endpoint on this listener, or else the first; null if there is none.
const storage::Endpoint* endpoint_on(const std::vector<storage::Endpoint>& endpoints, const std::string& listener);

}  // namespace muir::server
