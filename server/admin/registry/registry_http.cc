#include "server/admin/registry/registry_http.h"

#include <algorithm>
#include <optional>

#include "server/admin/http/http_parsing.h"
#include "server/admin/registry/http_login.h"
#include "server/broker/registry/client_calls.h"
#include "server/request/services.h"
#include "server/request/tenant_capacity.h"
#include "server/request/throttle.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "wire/base/text.h"
#include "wire/schema/describe_configs_request.h"

namespace muir::server {

namespace {

// A web page can make a browser send a form to any address, but not JSON.
RegistryResult<> check_http_headers(const ReceivedRequest& received) {
  constexpr std::string_view kTypes[] = {"", kRegistryContent, "application/vnd.schemaregistry+json",
                                         "application/json", "application/octet-stream"};
  const std::string_view given =
      trim(std::string_view(received.content_type).substr(0, received.content_type.find(';')));
  const bool is_known = std::ranges::any_of(kTypes, [&](auto type) { return equals_ignoring_case(type, given); });
  if (received.request.body.empty() || (is_known && (!given.empty() || received.origin.empty()))) return {};
  return RegistryError{RegistryCode::wrong_content_type,
                       fmt::format("Send the header Content-Type: {}", kRegistryContent)};
}

// Quotas, authorizers and the audit log take the request for DescribeConfigs.
Task<RegistryReply> serve_within_limits(RequestContext& ctx, HttpRequest request) {
  Session& session = ctx.session();
  ctx.api_key = wire::ApiKey::DESCRIBE_CONFIGS;
  ctx.api_version = wire::DescribeConfigsRequest::kVersions.max;
  ctx.client_id = "schema-registry";
  if (session.tenant != nullptr) {
    const std::string_view why = co_await wait_for_capacity(ctx, {});
    if (!why.empty()) co_return RegistryError{RegistryCode::too_many_requests, std::string(why)}.reply();
    count_for_tenant(ctx);
  } else {
    ctx.throttle = ctx.services().quotas.attend(session.throttle, session.principal.name, ctx.client_id);
    CpuAccount::enter(payer_of(session.throttle));
  }
  wire::DescribeConfigsRequest nothing;
  if (ctx.authorizer().is_remote()) co_await ctx.load_verdicts(wire::DescribeConfigsRequest::table(), &nothing);
  const RegistryCall wanted{request.method == "HEAD" ? "GET" : request.method, std::move(request.path),
                            std::move(request.query), std::move(request.body)};
  RegistryReply reply = co_await serve_registry_call(ctx, wanted);
  if (ctx.throttle != nullptr) co_await throttle_request(ctx);
  co_return reply;
}

std::string http_text(RegistryReply reply, bool keeps_alive, bool has_body = true) {
  HttpResponse response{reply.status, std::string(kRegistryContent), std::move(reply.body)};
  if (response.status == 401) response.headers.emplace_back("WWW-Authenticate", "Basic realm=\"schemas\"");
  return header_of(response, keeps_alive).append(has_body ? std::string_view(response.body) : "");
}

class RegistrySession final : public HttpSession {
 public:
  std::size_t receive(ByteView bytes, std::size_t bytes_max) override {
    if (discarded_bytes_ > 0) discarded_bytes_ += bytes.size();
    if (discarded_bytes_ > 0 || bytes.empty()) return bytes.size();
    if (!parser_) parser_ = std::make_unique<HttpRequestParser>();
    // Small pieces keep the copying of pipelined requests linear.
    for (state_ = State::incomplete; state_ == State::incomplete && fed_bytes_ < bytes.size();) {
      const std::string_view piece = as_text(bytes).substr(fed_bytes_, kPieceBytes);
      fed_bytes_ += piece.size();
      state_ = parser_->parse(unparsed_.append(piece));
    }
    if (fed_bytes_ > std::min(bytes_max, 2 * HttpRequestParser::kBodyBytesMax)) state_ = State::too_large;
    if (state_ == State::incomplete && (!parser_->expects_continue() || std::exchange(has_continued_, true))) return 0;
    const std::size_t taken = std::exchange(fed_bytes_, 0) - std::exchange(unparsed_, {}).size();
    return state_ == State::complete || state_ == State::incomplete ? taken : bytes.size();
  }

  Task<std::string> respond(RequestContext& ctx) override {
    Session& session = ctx.session();
    session.is_closed |= discarded_bytes_ > kDiscardedBytesMax || state_ == State::malformed;
    if (discarded_bytes_ > 0) co_return "";
    if (state_ == State::incomplete) co_return "HTTP/1.1 100 Continue\r\n\r\n";
    ReceivedRequest received = std::exchange(parser_, nullptr)->take();
    has_continued_ = false;
    if (state_ != State::complete) co_return reject();
    const bool has_body = received.request.method != "HEAD";
    RegistryResult<> admitted = co_await login_.admit(ctx, received.authorization);
    if (admitted) admitted = check_http_headers(received);
    RegistryReply reply = admitted ? RegistryReply() : admitted.error().reply();
    if (admitted) reply = co_await serve_within_limits(ctx, std::move(received.request));
    session.is_closed |= !received.keeps_alive;
    co_return http_text(std::move(reply), !session.is_closed, has_body);
  }

 private:
  using State = HttpRequestParser::State;

  static constexpr std::size_t kPieceBytes = 4096;
  static constexpr std::size_t kDiscardedBytesMax = 64 << 20;

  // A client reads the response only after it has sent its whole request, so the rest is discarded.
  std::string reject() {
    discarded_bytes_ = 1;
    if (state_ == State::malformed)
      return http_text(RegistryError{RegistryCode::bad_request, "The request is not valid HTTP"}.reply(), false);
    return http_text(
        RegistryError{
            RegistryCode::request_too_large,
            "A request may have 2 MiB, and the first one of a connection muir.unauthenticated.request.max.bytes"}
            .reply(),
        false);
  }

  HttpLogin login_;
  std::unique_ptr<HttpRequestParser> parser_;  // Null between requests.
  State state_ = State::incomplete;
  std::string unparsed_;
  std::size_t fed_bytes_ = 0;
  std::size_t discarded_bytes_ = 0;
  bool has_continued_ = false;
};

}  // namespace

std::shared_ptr<HttpSession> RegistryHttp::open() const { return std::make_shared<RegistrySession>(); }

}  // namespace muir::server
