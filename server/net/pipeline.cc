#include "server/net/pipeline.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "server/errors/handler_errc.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/client_proof.h"
#include "server/request/enveloped_session.h"
#include "server/request/http_session.h"
#include "server/request/login/sasl_authentication.h"
#include "server/request/login/sasl_session.h"
#include "server/request/old_clients.h"
#include "server/request/proxy_session.h"
#include "server/request/request_audit.h"
#include "server/request/request_measures.h"
#include "server/request/services.h"
#include "server/request/tenancy.h"
#include "server/request/tenant_capacity.h"
#include "server/request/tenant_field.h"
#include "server/request/verdicts.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/transport/errc.h"
#include "wire/base/pooled.h"
#include "wire/codec/reader.h"
#include "wire/codec/valid_text.h"
#include "wire/schema/registry.h"
#include "wire/schema/request_header.h"

namespace muir::server {
namespace {

// The API key and version: the first four bytes of every request header.
struct Target {
  std::int16_t api_key = -1;
  std::int16_t api_version = -1;
};

std::optional<Target> target_of(ByteView frame) {
  if (frame.size() < 4) return std::nullopt;
  return Target{load_big_endian<std::int16_t>(frame.data()), load_big_endian<std::int16_t>(frame.data() + 2)};
}

// A request in progress.  Owns the memory that its views point to.
struct Request final : RequestCharge, Pooled {
  Request(Services& services, Session& session, Frame f) : frame(std::move(f)), context(services, session, this) {}
  void charge(std::size_t bytes) override {
    frame.lease.grow(static_cast<std::int64_t>(bytes));
    measures.temporary_bytes += bytes;
  }

  Frame frame;
  wire::ReplacedTexts replaced;  // The replacements for invalid text in the header.
  RequestContext context;
  RequestMeasures measures;
};

// It is at the same place in all versions of the header that have it.
std::string_view client_id_in(ByteView frame) {
  constexpr std::size_t kClientIdAt = 10;
  if (frame.size() < kClientIdAt) return {};
  const auto size = std::max<std::int16_t>(load_big_endian<std::int16_t>(frame.data() + kClientIdAt - 2), 0);
  return as_text(frame).substr(kClientIdAt, std::min(static_cast<std::size_t>(size), OldClients::kTextBytesMax));
}

Error refuse(const Session& session, std::string_view why, std::optional<Target> target,
             std::string_view client_id = {}) {
  log_warn("Closing connection: request cannot be served", field("why", why),
           field("api_key", target ? target->api_key : -1), field("api_version", target ? target->api_version : -1),
           field("client", session.client()), field("listener", session.listener_name), tenant_field(session),
           field(client_id.empty() ? "" : "client_id", client_id), field("principal", session.principal.to_string()));
  return NetErrc::request_malformed;
}

// The clients of a suspended tenant come again and again, so the log has only some of them.
Error refuse_client(const Session& session, std::string_view why) {
  static thread_local LogRateLimiter limiter;
  if (limiter.admits(Shard::current()->clock().now())) {
    log_info("Closing connection: no tenant admits it", field("why", why), field("client", session.client()),
             field("listener", session.listener_name), field("server_name", session.server_name),
             field("principal", session.principal.to_string()), field("not_logged_before", limiter.left_out()));
  }
  return NetErrc::unauthenticated;
}

// Returns whether a request has failed for a reason that is logged where it occurs.
bool is_reported(const Error& why) { return why == HandlerErrc::acks_zero_failed || why == NetErrc::closed_by_us; }

bool accepts_version(const Api& api, const Session& session, std::int16_t version) {
  // ApiVersions accepts every version, so that a newer client learns which versions are supported (KIP-511).
  if (api.key == wire::ApiKey::API_VERSIONS) return true;
  return api.oldest_version_on(session) <= version && version <= api.version_max;
}

// Decodes the header into the context.  Returns the rest of the frame, which is the body.
Result<ByteView> read_header(Request& request, Target target) {
  RequestContext& context = request.context;
  context.api_key = static_cast<wire::ApiKey>(target.api_key);
  context.api_version = target.api_version;
  wire::Reader reader(request.frame.bytes);
  wire::RequestHeader header;
  const auto header_version = wire::request_header_version(context.api_key, context.api_version);
  if (!header_version) return header_version.error();
  const auto decoded = wire::decode(reader, *header_version, header);
  if (!decoded) return decoded.error();
  context.correlation_id = header.correlation_id;
  const auto valid = wire::replace_invalid_text(header, request.replaced);
  if (!valid) return valid.error();
  context.client_id = header.client_id.value_or("");
  context.request_bytes = request.frame.bytes.size();
  return request.frame.bytes.last(reader.remaining());
}

// Finds the quotas that apply to the request of an authenticated client without a tenant.
void attend_quotas(RequestContext& context) {
  Session& session = context.session();
  context.throttle = context.services().quotas.attend(session.throttle, session.principal.name, context.client_id);
  CpuAccount::enter(payer_of(session.throttle));
}

// The AccessWatch closes such a connection within its interval, which would be enough to create a new credential.
bool acts_after_removal(RequestContext& context) {
  const Session& session = context.session();
  if (session.proof == nullptr || session.is_forwarded) return false;  // The controller checks when it decides.
  if (!changes_metadata(context.api_key) && context.api_key != wire::ApiKey::CREATE_DELEGATION_TOKEN) return false;
  const Services& services = context.services();
  return !removed_from_cluster(*services.metadata.image(), session, closes_on_removal(services)).empty();
}

// Makes the client, or the broker that has forwarded its request, send the request again.
Error abandon(Session& session) {
  if (session.is_forwarded) static_cast<EnvelopedSession&>(session).must_be_sent_again = true;
  return NetErrc::closed_by_us;
}

Task<Result<EncodedResponse>> finish_request(std::unique_ptr<Request> request, PendingResponse finish) {
  auto response = co_await finish;
  if (is_abandoned(request->context)) co_return abandon(request->context.session());
  if (response && request->context.measures != nullptr) record_request(request->context, *response);
  if (response) co_return response;
  if (is_reported(response.error())) co_return response.error();
  co_return refuse(request->context.session(), response.error().message(), target_of(request->frame.bytes));
}

// Using the meter also publishes the CPU time of a request that has waited for longer than one of its periods.
Task<Result<EncodedResponse>> count_response(RequestContext& context, PendingResponse finish) {
  auto response = co_await finish;
  TenantMeter& meter = context.session().throttle->tenant_share()->meter();
  if (!response || !fetches_records(context.api_key)) co_return response;
  meter.count_fetched(response->writer.size());
  if (context.session().is_closed) co_return response;
  for (const storage::FileSlice& batches : response->slices) meter.count_read(batches.size_bytes);
  co_return response;
}

// Handles a frame that consists of one SASL token.  The response is a token without a header, too (SaslHandshake
// version 0).
Task<Result<EncodedResponse>> respond_to_raw_token(std::unique_ptr<Request> request) {
  RequestContext& context = request->context;
  Session& session = context.session();
  const SaslOutcome outcome = co_await authenticate(context.services(), session, request->frame.bytes);
  if (outcome.has_repeated_nonce) note_old_client(context, kRepeatedNonce, 0);
  EncodedResponse response;
  response.is_silent = outcome.has_failed || !outcome.has_token;  // The protocol has no way to report a failure.
  response.writer.write_view(as_bytes(outcome.bytes));
  co_return response;
}

Task<Result<EncodedResponse>> respond_by_http(std::unique_ptr<Request> request) {
  const std::string text = co_await request->context.session().http->respond(request->context);
  EncodedResponse response;
  response.is_silent = text.empty();
  response.has_size = false;
  response.writer.write_view(as_bytes(text));
  co_return response;
}

// The same in a proxy that passes credentials through.
Task<Result<EncodedResponse>> pass_raw_token(std::unique_ptr<Request> request) {
  co_return co_await request->context.session().proxied->forward_raw_token(request->context, request->frame.bytes);
}

}  // namespace

bool may_overlap(const Frame& frame) {
  const auto target = target_of(frame.bytes);
  return target && target->api_key == static_cast<std::int16_t>(wire::ApiKey::PRODUCE);
}

Admission admit(const ApiTable& apis, const Session& session, ByteView frame) {
  const auto target = target_of(frame);
  if (!target) return {nullptr, "frame is shorter than a header"};
  const Api* api = apis.find(target->api_key);
  if (api == nullptr || !api->is_served_on(session)) return {nullptr, "API is not supported on this listener"};
  if (!accepts_version(*api, session, target->api_version)) return {nullptr, "API version is not supported"};
  if (!session.is_authenticated && !api->before_authentication) return {nullptr, "connection is not authenticated"};
  return {api, {}};
}

Task<Result<PendingResponse>> begin_request(Services& services, Session& session, Frame frame,
                                            const AllConnections* connections) {
  if (session.http != nullptr)
    co_return respond_by_http(std::make_unique<Request>(services, session, std::move(frame)));
  if (services.tenants != nullptr) {
    if (const std::string_view why = attend_tenant(services, session); !why.empty())
      co_return refuse_client(session, why);
  }
  if (session.sasl != nullptr && session.sasl->expects_raw_token())
    co_return respond_to_raw_token(std::make_unique<Request>(services, session, std::move(frame)));
  if (session.proxied != nullptr && session.proxied->forward_raw_token != nullptr) {
    if (may_overlap(frame)) co_return refuse(session, "expected a SASL token", std::nullopt);
    co_return pass_raw_token(std::make_unique<Request>(services, session, std::move(frame)));
  }
  const auto target = target_of(frame.bytes);
  const auto [api, refusal] = admit(apis_of(services, session), session, frame.bytes);
  if (api == nullptr) {
    const bool has_header = target && apis_of(services, session).find(target->api_key) != nullptr;
    co_return refuse(session, refusal, target, has_header ? client_id_in(frame.bytes) : "");
  }
  if (session.sasl != nullptr) {
    const std::string_view not_now = session.sasl->refusal(api->key, services.clock.now());
    if (!not_now.empty() && session.sasl->has_expired(services.clock.now()))
      count_event(session.listener_name, ChannelEvent::expired_logins);
    if (!not_now.empty()) co_return refuse(session, not_now, target);
  }

  auto request = std::make_unique<Request>(services, session, std::move(frame));
  if (shard_metrics() != nullptr) {
    request->measures.noticed = shard_metrics()->polled_at;
    request->measures.began = services.clock.now();
    request->context.measures = &request->measures;
  }
  const auto body = read_header(*request, *target);
  if (!body) co_return refuse(session, body.error().message(), target);
  const bool is_of_tenant = session.tenant != nullptr && session.is_authenticated;
  if (is_of_tenant) {
    if (!needs_no_wait(session, api->key)) {
      const std::string_view why = co_await wait_for_capacity(request->context, *body);
      if (!why.empty()) co_return refuse_client(session, why);
    }
    count_for_tenant(request->context);
  } else if (session.is_authenticated) {
    attend_quotas(request->context);
  }
  if (acts_after_removal(request->context)) co_return refuse(session, "the client's credential was removed", target);
  if (connections != nullptr && is_connection_call(request->context, *body)) {
    PendingResponse call = serve_connection_call(request->context, *body, *connections);
    if (has_changes_to_audit(request->context)) call = audit_changes(request->context, *body, std::move(call));
    co_return finish_request(std::move(request), std::move(call));
  }
  const auto begin = target->api_version < api->version_min && api->begin_old != nullptr ? api->begin_old : api->begin;
  auto begun = co_await begin(request->context, *body);
  if (!begun && is_reported(begun.error())) co_return begun.error();
  if (!begun) co_return refuse(session, begun.error().message(), target);
  if (is_abandoned(request->context)) co_return abandon(session);  // No later Produce may append before this one.
  if (has_changes_to_audit(request->context)) *begun = audit_changes(request->context, *body, std::move(*begun));
  if (is_of_tenant && api->key != wire::ApiKey::PRODUCE) *begun = count_response(request->context, std::move(*begun));
  co_return finish_request(std::move(request), std::move(*begun));
}

}  // namespace muir::server
