#include "server/broker/registry/schema_validation.h"

#include "server/broker/registry/registries.h"
#include "server/broker/services/broker_services.h"
#include "server/metadata/state/internal_topics.h"
#include "server/metadata/state/protections.h"
#include "server/request/large_request.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {

Task<void> SchemaValidation::refresh(bool needs_fresh) {
  const CpuAccountPtr payer(CpuAccount::current());
  Registries& registries = *ctx_.services().get<BrokerServices>().registries;
  bool is_current = true;
  if (needs_fresh) is_current = co_await registries.may_deny_ids();
  const RegistryReading reading = co_await registries.read(registry_, needs_fresh);
  view_ = reading.view;
  failure_ = !reading.is_fresh ? reading.is_fresh.error().message
             : is_current      ? ""
                               : "The broker cannot reach the controller";
  CpuAccount::enter(payer);
}

Task<void> SchemaValidation::run(const BatchCheck& wanted, ByteView batch, BatchVerdict& verdict) {
  verdict = view_ ? wanted.run(*view_, batch, true) : BatchVerdict{.has_unknown_id = true};
  if (!verdict.needs_thread) co_return;
  const std::function<void()> work = [&] { verdict = wanted.run(*view_, batch, false); };
  co_await run_for_client(ctx_, work);
}

Task<wire::ErrorCode> SchemaValidation::check(const TopicImage& topic, const ValidationRules& rules,
                                              storage::LeaderAppend& append, storage::RecordRejection& rejection) {
  const Services& services = ctx_.services();
  const std::string_view name = topic.name.name;
  const std::string_view prefix =
      ctx_.session().tenant != nullptr || tenant_of_topic(services, name) ? owner_prefix_of(name) : "";
  if (std::string own = std::string(prefix).append(kSchemasTopic); own != registry_) {
    registry_ = std::move(own);
    has_refreshed_ = false;
    view_ = services.get<BrokerServices>().registries->recent(registry_);
    if (!view_) co_await refresh(false);
  }
  if (ctx_.budget.is_spent(8)) co_await ctx_.budget.next();
  const BatchCheck wanted{rules, name.substr(prefix.size()),
                          static_cast<std::size_t>(services.config.decompressed_batch_max_bytes)};
  BatchVerdict verdict;
  co_await run(wanted, append.records, verdict);
  // The producer may have registered its schema at another broker a moment ago.
  if (verdict.has_unknown_id && view_ && !std::exchange(has_refreshed_, true)) {
    co_await refresh(!rules.only_counts);
    co_await run(wanted, append.records, verdict);
  }
  if (verdict.has_unknown_id && !failure_.empty()) {
    if (rules.only_counts) co_return wire::ErrorCode::NONE;
    rejection.client_message = "The records cannot be validated now. " + failure_;
    // Every producer retries after it, and knows that nothing was stored.
    co_return wire::ErrorCode::NOT_ENOUGH_REPLICAS;
  }
  append.summary = verdict.summary;
  if (verdict.count == 0) co_return wire::ErrorCode::NONE;
  count_event(topic.id, TopicEvent::schema_violations, verdict.count);
  static thread_local LogRateLimiter limiter;
  if (limiter.admits(services.clock.now()))
    log_info(
        rules.only_counts ? "Accepted records that break their schema" : "Rejected records that break their schema",
        field("topic", name), field("client_id", ctx_.client_id), field("first", verdict.reasons.front().second),
        field("not_logged_before", limiter.left_out()));
  if (rules.only_counts) co_return wire::ErrorCode::NONE;
  rejection.client_message = verdict.reasons.front().second;
  for (auto& [index, reason] : verdict.reasons) rejection.record_errors.push_back({index, std::move(reason)});
  co_return wire::ErrorCode::INVALID_RECORD;
}

}  // namespace muir::server
