#include "server/coordinator/host/share_calls.h"

#include <map>

#include "server/coordinator/host/share_state_messages.h"
#include "server/coordinator/host/transaction_calls.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "wire/schema/delete_share_group_state_request.h"
#include "wire/schema/delete_share_group_state_response.h"
#include "wire/schema/initialize_share_group_state_request.h"
#include "wire/schema/initialize_share_group_state_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"
#include "wire/schema/read_share_group_state_request.h"
#include "wire/schema/read_share_group_state_response.h"
#include "wire/schema/read_share_group_state_summary_request.h"
#include "wire/schema/read_share_group_state_summary_response.h"
#include "wire/schema/write_share_group_state_request.h"
#include "wire/schema/write_share_group_state_response.h"

namespace muir::server {
namespace {

using Commands = std::map<std::pair<Uuid, std::int32_t>, ShareStateCommand*>;  // Of one request.

template <class Request, class Response>
Task<bool> send(NodeClient& client, const Commands& commands, std::chrono::milliseconds timeout) {
  Request request;
  for (const auto& [key, command] : commands) {
    request.group_id = command->key.group_id;
    if (request.topics.empty() || request.topics.back().topic_id != key.first)
      request.topics.emplace_back().topic_id = key.first;
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition = key.second;
    copy_to_message(command->state, partition);
  }
  const auto response = co_await client.call<Response>(request, timeout);
  if (!response) {
    log_failed_call(Request::kName, client, response.error().message);
    co_return false;
  }
  for (const auto& topic : response->message.results) {
    for (const auto& partition : topic.partitions) {
      const auto found = commands.find({topic.topic_id, partition.partition});
      if (found == commands.end()) continue;
      found->second->result = {partition.error_code, std::string(partition.error_message.value_or("")),
                               state_in_message(partition)};
    }
  }
  co_return true;
}

Task<bool> send_as(ShareStateOperation operation, NodeClient& client, const Commands& commands,
                   std::chrono::milliseconds timeout) {
  using namespace wire;
  switch (operation) {
    case ShareStateOperation::initialize:
      return send<InitializeShareGroupStateRequest, InitializeShareGroupStateResponse>(client, commands, timeout);
    case ShareStateOperation::read:
      return send<ReadShareGroupStateRequest, ReadShareGroupStateResponse>(client, commands, timeout);
    case ShareStateOperation::write:
      return send<WriteShareGroupStateRequest, WriteShareGroupStateResponse>(client, commands, timeout);
    case ShareStateOperation::remove:
      return send<DeleteShareGroupStateRequest, DeleteShareGroupStateResponse>(client, commands, timeout);
    case ShareStateOperation::read_summary:
      break;
  }
  return send<ReadShareGroupStateSummaryRequest, ReadShareGroupStateSummaryResponse>(client, commands, timeout);
}

}  // namespace

Task<bool> ShareStateCall::exchange(NodeClient& client, const std::vector<ShareStateCall*>& calls,
                                    std::chrono::milliseconds timeout) {
  std::map<std::pair<ShareStateOperation, std::string_view>, Commands> requests;
  for (ShareStateCall* const call : calls) {
    call->fail();  // Until the response says otherwise.
    const SharePartitionKey& key = call->command.key;
    requests[{call->command.operation, key.group_id}][{key.topic_id, key.partition}] = &call->command;
  }
  for (const auto& [kind, commands] : requests) {
    const bool has_response = co_await send_as(kind.first, client, commands, timeout);
    if (!has_response) co_return false;
  }
  co_return true;
}

Task<bool> EndOffsetCall::exchange(NodeClient& client, const std::vector<EndOffsetCall*>& calls,
                                   std::chrono::milliseconds timeout) {
  std::map<std::pair<std::string_view, std::int32_t>, EndOffsetCall*> by_key;
  for (EndOffsetCall* const call : calls) {
    call->fail();
    by_key.emplace(call->key(), call);
  }
  wire::ListOffsetsRequest request;
  request.replica_id = -1;  // A consumer, which reads up to the high watermark.
  for (const auto& [key, call] : by_key) {
    if (request.topics.empty() || request.topics.back().name != call->topic)
      request.topics.emplace_back().name = call->topic;
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = call->partition;
    partition.timestamp = kLatestTimestamp;
  }
  const auto response = co_await client.call<wire::ListOffsetsResponse>(request, timeout);
  if (!response) {
    log_failed_call(wire::ListOffsetsRequest::kName, client, response.error().message);
    co_return false;
  }
  for (const auto& topic : response->message.topics) {
    for (const auto& partition : topic.partitions) {
      const auto found = by_key.find({topic.name, partition.partition_index});
      if (found == by_key.end()) continue;
      found->second->error = partition.error_code;
      found->second->offset = partition.offset;
    }
  }
  co_return true;
}

}  // namespace muir::server
