#include "server/broker/registry/client_calls.h"

#include <fmt/format.h>

#include "server/broker/registry/loaded_registry.h"
#include "server/broker/registry/registries.h"
#include "server/broker/services/broker_services.h"
#include "server/config/keys/schema_keys.h"
#include "server/metadata/calls/link_json.h"
#include "server/metadata/state/internal_topics.h"
#include "server/request/large_request.h"
#include "server/request/request_audit.h"
#include "server/request/verdicts.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {

namespace {

// Kafka's ACLs decide: the subjects TOPIC-key and TOPIC-value count as their topic, and any other as a topic of its
// name.
class AuthorizedCall {
 public:
  // `tenant` owns the registry, and is null for the operator's.
  AuthorizedCall(RequestContext& ctx, const Tenant* tenant, const RegistryCall& wanted)
      : ctx_(ctx), tenant_(tenant), wanted_(wanted), image_(ctx.image()) {}

  // A remote authorizer is asked about the subjects that a run has met, and then the call runs again.
  Task<RegistryDecision> decide(const RegistryView& view) {
    RegistryCaller caller{.cluster_id = tenant_ != nullptr ? tenant_->cluster_id() : ctx_.services().cluster_id,
                          .is_on_shard = true};
    caller.may = [this](SubjectAccess access, const std::string& subject) { return may(access, subject); };
    RegistryDecision decision;
    const std::function<void()> run = [&] { decision = decide_registry_call(view, wanted_, caller); };
    CpuAccount::enter(payer_);
    for (run(); decision.needs_thread || !missing_.empty();) {
      for (const auto& one : std::exchange(missing_, {}))
        co_await ctx_.verdicts->load(one.first, resource_of(one.second));
      if (is_abandoned(ctx_))
        co_return RegistryDecision{RegistryError{RegistryCode::unavailable, "The authorizer is unavailable"}.reply()};
      caller.is_on_shard = false;
      co_await run_for_client(ctx_, run);
    }
    co_return decision;
  }

  std::string stored(std::string_view topic) const {
    return (tenant_ == nullptr ? "" : tenant_->prefix()) + std::string(topic);
  }

 private:
  static auth::Resource resource_of(const std::string& topic) {
    return topic.empty() ? auth::kCluster : auth::Resource{auth::ResourceType::TOPIC, topic};
  }

  bool may(SubjectAccess access, std::string_view subject) {
    using enum auth::Operation;
    constexpr auth::Operation kOperations[] = {DESCRIBE, DESCRIBE, WRITE, DELETE, ALTER_CONFIGS};
    const auth::Operation operation = kOperations[static_cast<int>(access)];
    if ((subject.ends_with("-key") || subject.ends_with("-value")) && subject.rfind('-') > 0)
      subject = subject.substr(0, subject.rfind('-'));
    const std::string topic = subject.empty() ? "" : stored(subject);
    if (ctx_.verdicts != nullptr && requested_.emplace(operation, topic).second) missing_.emplace(operation, topic);
    return missing_.empty() && ctx_.may_in(image_, operation, resource_of(topic),
                                           access == SubjectAccess::list ? AuditPurpose::filter : AuditPurpose::access);
  }

  RequestContext& ctx_;
  const Tenant* const tenant_;
  const RegistryCall& wanted_;
  const MetadataImage& image_;
  const CpuAccountPtr payer_{CpuAccount::current()};
  std::set<std::pair<auth::Operation, std::string>> requested_, missing_;
};

std::shared_ptr<const Tenant> tenant_read_by_operator(RequestContext& ctx, const RegistryCall& wanted) {
  if (ctx.session().tenant != nullptr || wanted.method != "GET") return nullptr;
  return tenant_of_topic(ctx.services(), wanted.prefix);
}

}  // namespace

// While the topic cannot be read, the last view still serves what it has.
Task<RegistryReply> serve_registry_call(RequestContext& ctx, const RegistryCall& wanted) {
  if (ctx.session().tenant != nullptr && !ctx.session().tenant->is_active())
    co_return RegistryError{RegistryCode::denied, std::string(kTenantSuspended)}.reply();
  Registries& registries = *ctx.services().get<BrokerServices>().registries;
  const auto named = tenant_read_by_operator(ctx, wanted);
  AuthorizedCall authorized(ctx, named ? named.get() : ctx.session().tenant, wanted);
  const std::string topic = authorized.stored(kSchemasTopic);
  RegistryReading reading;
  RegistryDecision decision;
  if (has_lasting_response(wanted)) {
    reading.view = registries.recent(topic);
    if (!reading.view) reading = co_await registries.read(topic, false);
    if (!reading.view) co_return reading.is_fresh.error().reply();
    decision = co_await authorized.decide(*reading.view);
    if (decision.reply.status == 200) co_return std::move(decision.reply);
  }
  bool is_current = true;
  if (decision.is_unknown_id) is_current = co_await registries.may_deny_ids();
  reading = co_await registries.read(topic, true);
  if (!reading.view) co_return reading.is_fresh.error().reply();
  decision = co_await authorized.decide(*reading.view);
  if (decision.records.empty()) {
    const bool needs_fresh = decision.reply.status != 200 || wanted.method == "PUT" || wanted.method == "DELETE" ||
                             (!wanted.path.empty() && wanted.path.front() == "compatibility");
    if (needs_fresh && !reading.is_fresh) co_return reading.is_fresh.error().reply();
    if (decision.is_unknown_id && !is_current)
      co_return RegistryError{RegistryCode::timed_out,
                              "The id is unknown here, but this broker cannot reach the controller"}
          .reply();
    co_return std::move(decision.reply);
  }
  RegistryReply reply = co_await registries.write(topic, wanted);
  const auto permanent = wanted.query.find("permanent");
  audit_schema_change(
      ctx, wanted.method,
      fmt::format("/{}{}", fmt::join(wanted.path, "/"),
                  permanent == wanted.query.end() ? "" : "?permanent=" + permanent->second.substr(0, 5)),
      reply.status);
  co_return reply;
}

Task<LinkReply> serve_carried_registry_call(RequestContext& ctx, LinkCall carried) {
  if (carried.verb != kRegistryVerb)
    co_return co_await ctx.services().get<BrokerServices>().registries->serve_forwarded(carried);
  if (!has_schema_registry(ctx.services().config)) co_return LinkError{"The broker has no schema registry.", true};
  auto wanted = from_link_json<RegistryCall>(carried.body);
  if (!wanted) co_return wanted.error();
  // The operator names a subject after the stored topic, and the tenant without its prefix.
  if (wanted->path.size() > 1 && wanted->path[1].starts_with(wanted->prefix) && tenant_read_by_operator(ctx, *wanted))
    wanted->path[1].erase(0, wanted->prefix.size());
  const RegistryReply reply = co_await serve_registry_call(ctx, *wanted);
  co_return to_link_json(reply);
}

}  // namespace muir::server
