#pragma once

#include "server/config/broker_config.h"
#include "server/kraft/controller/configs/alter_configs_screening.h"
#include "server/request/request_context.h"
#include "wire/base/task.h"

namespace muir::server {

// Returns a check of the settings that an (Incremental)AlterConfigs leads to, for this broker or for all brokers
// (KIP-226): whether the keys can change while the broker runs, the values are allowed, and the settings are
// consistent.  Order, codes and messages are Kafka's.  With `replaces` the stored settings are ignored, as AlterConfigs
// requires.  The check uses `ctx` as long as it exists.  If the new settings of this broker are valid, it stores them
// in `wanted`, for check_tls().
BrokerCheck check_broker_settings(RequestContext& ctx, bool replaces, std::optional<BrokerConfig>& wanted);

// Returns why this node cannot use the key and trust stores of `wanted`, or nothing if it can.  Reads the key
// stores that have changed, on the thread pool.
Task<std::optional<ApiError>> check_tls(RequestContext& ctx, BrokerConfig wanted);

// Screens the whole request, and yields to the event loop between steps (ADR 102).
template <class Request>
Task<Screened<Request>> screen(RequestContext& ctx, Screening<Request>& screening) {
  constexpr std::size_t kStepMicroseconds = 4;
  while (screening.take_step())
    if (ctx.budget.is_spent(kStepMicroseconds)) co_await ctx.budget.next();
  co_return screening.take();
}

}  // namespace muir::server
