#include "server/handlers/steps/serve_share_state.h"

#include <array>
#include <set>

#include <fmt/format.h>

#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_services.h"
#include "server/coordinator/host/share_coordinator.h"
#include "server/request/response_memory.h"
#include "server/request/services.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// Kafka names the operation if the coordinator could not run it.
void explain_coordinator_error(ShareStateCommand& command) {
  constexpr std::array<std::string_view, 5> kVerbs{"initialize", "read", "write", "delete", "read"};
  const ErrorCode error = command.result.error;
  if (error != ErrorCode::NOT_COORDINATOR && error != ErrorCode::COORDINATOR_LOAD_IN_PROGRESS &&
      error != ErrorCode::COORDINATOR_NOT_AVAILABLE) {
    return;
  }
  command.result.message =
      fmt::format("Unable to {} share group state{}: {}", kVerbs.at(static_cast<std::size_t>(command.operation)),
                  command.operation == ShareStateOperation::read_summary ? " summary" : "", share_error_message(error));
}

// Each read copies the state of its partition.  So repetitions are counted before, as if the state were large.
Task<bool> has_room_for_repetitions(RequestContext& ctx, const std::vector<ShareStateCommand>& commands) {
  if (commands.size() < 2 || commands.front().operation != ShareStateOperation::read) co_return true;
  constexpr std::size_t kLargeStateBytes = 128 << 10;
  ResponseMemory& memory = ResponseMemory::make(ctx);
  std::set<std::pair<Uuid, std::int32_t>> seen;
  for (const ShareStateCommand& command : commands) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    if (seen.emplace(command.key.topic_id, command.key.partition).second) continue;
    if (!memory.has_room(true)) co_return false;
    memory.add(kLargeStateBytes, true);
  }
  co_return true;
}

}  // namespace

Task<void> run_share_state_commands(RequestContext& ctx, std::vector<ShareStateCommand>& commands, bool is_authorized) {
  const bool has_room = co_await has_room_for_repetitions(ctx, commands);
  if (is_authorized && has_room) co_await ctx.services().get<BrokerServices>().shares.coordinator->run_all(commands);
  for (ShareStateCommand& command : commands) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    if (!has_room) command.result.error = ErrorCode::INVALID_REQUEST;
    if (!is_authorized) command.result.error = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    explain_coordinator_error(command);
  }
}

}  // namespace muir::server
