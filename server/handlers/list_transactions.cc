#include <set>

#include <re2/re2.h>

#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/transaction_coordinator.h"
#include "server/coordinator/machine/with_prefix.h"
#include "server/request/large_request.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/list_transactions_request.h"
#include "wire/schema/list_transactions_response.h"

namespace muir::server::list_transactions_handler {
namespace {

using wire::ErrorCode;
using Request = wire::ListTransactionsRequest;
using Response = wire::ListTransactionsResponse;

struct Listing {
  std::string transactional_id;
  ProducerId producer_id;
  TransactionState state = TransactionState::empty;
};

// The filters of a request, except its pattern.  One that the request does not set accepts everything.
struct Filter {
  std::optional<std::set<TransactionState>> states;
  std::set<std::int64_t> producer_ids;
  std::optional<std::int64_t> started_before_ms;

  bool accepts(const TransactionMetadata& metadata) const {
    return (!states || states->contains(metadata.state)) &&
           (producer_ids.empty() || producer_ids.contains(metadata.producer.id.value)) &&
           (!started_before_ms || metadata.start_ms < *started_before_ms);
  }
};

// Adds the names that are no states to `unknown`.
Task<Filter> filter_of(RequestContext& ctx, const Request& request, std::set<std::string_view>& unknown) {
  Filter filter;
  if (!request.state_filters.empty()) filter.states.emplace();
  for (const std::string_view name : request.state_filters) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const auto state = transaction_state_named(name);
    if (state) filter.states->insert(*state);
    if (!state) unknown.insert(name);
  }
  for (const std::int64_t id : request.producer_id_filters) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    filter.producer_ids.insert(id);
  }
  if (request.duration_filter >= 0) filter.started_before_ms = ctx.services().clock.wall_ms() - request.duration_filter;
  co_return filter;
}

// Keeps the listings whose ids match.  Returns false if the pattern is invalid.
// It runs on a thread of the pool, because the client chooses how much work the pattern is.
bool keep_matching(std::string_view pattern, std::vector<Listing>& listings) {
  const RE2 expression({pattern.data(), pattern.size()}, RE2::Quiet);
  if (!expression.ok()) return false;
  std::erase_if(listings,
                [&](const Listing& listing) { return !RE2::FullMatch(listing.transactional_id, expression); });
  return true;
}

Task<ErrorCode> list(RequestContext& ctx, const Request& request, const Filter& filter,
                     std::vector<Listing>& listings) {
  const Tenant* const tenant = ctx.session().tenant;
  const std::string prefix = tenant != nullptr ? tenant->prefix() : "";
  const auto collect = [&](const TransactionMachine& machine) {
    for_each_with_prefix(machine.entries(), prefix, [&](const std::string& id, const TransactionMachine::Entry& entry) {
      if (filter.accepts(entry.metadata)) listings.push_back({id, entry.metadata.producer.id, entry.metadata.state});
    });
  };
  const bool all_loaded = co_await ctx.services().get<BrokerServices>().transactions.for_each(collect);
  if (!all_loaded) co_return ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
  const std::string_view pattern = request.transactional_id_pattern.value_or("");
  if (pattern.empty()) co_return ErrorCode::NONE;
  bool is_valid = false;
  const auto match = [&] { is_valid = keep_matching(pattern, listings); };
  co_await run_for_client(ctx, match);
  co_return is_valid ? ErrorCode::NONE : ErrorCode::INVALID_REGULAR_EXPRESSION;
}

}  // namespace

// ListTransactions (API key 66): returns the transactional ids that this broker coordinates (KIP-664).  Versions 0-2;
// by duration since 1 (KIP-994), by a pattern since 2 (KIP-1152).
Task<Response> handle(RequestContext& ctx, const Request& request) {
  std::set<std::string_view> unknown_states;
  const Filter filter = co_await filter_of(ctx, request, unknown_states);
  const auto listings = std::make_shared<std::vector<Listing>>();
  ctx.keep_alive(listings);
  Response response;
  response.error_code = co_await list(ctx, request, filter, *listings);
  if (response.error_code != ErrorCode::NONE) co_return response;
  response.unknown_state_filters.assign(unknown_states.begin(), unknown_states.end());
  for (const Listing& listing : *listings) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    co_await load_verdict(ctx, auth::Operation::DESCRIBE, auth::ResourceType::TRANSACTIONAL_ID,
                          listing.transactional_id);
    if (!ctx.may_see(auth::Operation::DESCRIBE, {auth::ResourceType::TRANSACTIONAL_ID, listing.transactional_id}))
      continue;
    response.transaction_states.push_back({.transactional_id = listing.transactional_id,
                                           .producer_id = listing.producer_id.value,
                                           .transaction_state = name_of(listing.state)});
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::list_transactions_handler
