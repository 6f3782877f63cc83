#include "server/share/serve_share_state.h"

#include <array>

#include <fmt/format.h>

#include "server/request/services.h"
#include "server/share/share_coordinator.h"
#include "server/share/share_services.h"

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

}  // namespace

Task<void> run_share_state_commands(RequestContext& ctx, std::vector<ShareStateCommand>& commands, bool is_authorized) {
  if (is_authorized) co_await ctx.services().broker().shares.coordinator->run_all(commands);
  for (ShareStateCommand& command : commands) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    if (!is_authorized) command.result.error = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    explain_coordinator_error(command);
  }
}

}  // namespace muir::server
