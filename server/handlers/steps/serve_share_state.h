#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "server/coordinator/host/share_state_messages.h"
#include "server/request/request_context.h"
#include "wire/base/task.h"

namespace muir::server {

// Runs commands at the share coordinator of this broker, or fails them all if the client is not authorized.
Task<void> run_share_state_commands(RequestContext& ctx, std::vector<ShareStateCommand>& commands, bool is_authorized);

// Serves one of the five APIs of the share coordinator.  As in Kafka, the response to a request without a group id or
// with a topic without partitions is empty.
template <class Response, class Request>
Task<Response> serve_share_state(RequestContext& ctx, ShareStateOperation operation, const Request& request) {
  const bool is_authorized = ctx.may_access_cluster();
  const bool lacks_partitions =
      operation != ShareStateOperation::initialize &&
      std::ranges::any_of(request.topics, [](const auto& topic) { return topic.partitions.empty(); });
  Response response;
  if (is_authorized && (request.group_id.empty() || lacks_partitions)) co_return response;
  // Each command has a copy of the group id, which an unauthorized client must not be able to multiply.
  const std::string group_id(is_authorized ? request.group_id : "");
  std::vector<ShareStateCommand> commands;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      commands.push_back({operation, {group_id, topic.topic_id, partition.partition}, state_in_message(partition), {}});
    }
  }
  co_await run_share_state_commands(ctx, commands, is_authorized);
  auto command = commands.begin();
  for (const auto& topic : request.topics) {
    if (is_authorized && topic.partitions.empty()) continue;
    auto& results = response.results.emplace_back();
    results.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      ShareStateResult& result = (command++)->result;
      auto& entry = results.partitions.emplace_back();
      entry.partition = partition.partition;
      entry.error_code = result.error;
      if (result.error == wire::ErrorCode::NONE) {
        copy_to_message(result.state, entry);
      } else {
        entry.error_message =
            result.message.empty() ? share_error_message(result.error) : ctx.keep(std::move(result.message));
      }
    }
  }
  co_return response;
}

}  // namespace muir::server
