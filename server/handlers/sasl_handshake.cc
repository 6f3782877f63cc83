#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/request/login/sasl_authentication.h"
#include "server/request/login/sasl_session.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/codec/java_string.h"
#include "wire/schema/sasl_handshake_request.h"
#include "wire/schema/sasl_handshake_response.h"

namespace muir::server::sasl_handshake_handler {

using wire::ErrorCode;

namespace {

// Returns the mechanisms in the order of Kafka, which stores them in a Java HashSet.  With so few elements it has 16
// buckets.
std::vector<std::string_view> in_kafkas_order(const std::vector<std::string>& enabled) {
  constexpr std::uint32_t kBuckets = 16;
  const auto bucket_of = [](std::string_view mechanism) {
    const auto hash = static_cast<std::uint32_t>(wire::java_hash(mechanism));
    return (hash ^ (hash >> 16)) % kBuckets;
  };
  std::vector<std::string_view> mechanisms(enabled.begin(), enabled.end());
  std::ranges::stable_sort(mechanisms, {}, bucket_of);
  return mechanisms;
}

}  // namespace

// SaslHandshake (API key 17): chooses the SASL mechanism of a login (KIP-43).  Versions 0-1.  After version 0 the
// client sends the tokens of the mechanism as frames without headers, after version 1 in SaslAuthenticate requests
// (KIP-152).  On a listener without SASL, and when no login is expected, it returns an error and the connection stays
// open.
Task<wire::SaslHandshakeResponse> handle(RequestContext& ctx, const wire::SaslHandshakeRequest& request) {
  wire::SaslHandshakeResponse response;
  SaslSession* sasl = ctx.session().sasl.get();
  const Instant now = ctx.services().clock.now();
  if (sasl == nullptr || !sasl->takes_handshake(now)) {
    response.error_code = ErrorCode::ILLEGAL_SASL_STATE;
    if (sasl != nullptr && sasl->expects_token())
      co_await fail_authentication(ctx.session(), "received SaslHandshake instead of a SASL token");
    co_return response;
  }
  response.mechanisms = in_kafkas_order(sasl->config().enabled);
  if (sasl->config().find(request.mechanism) == nullptr) {
    response.error_code = ErrorCode::UNSUPPORTED_SASL_MECHANISM;
    co_await fail_authentication(ctx.session(), "the mechanism is not enabled");
    co_return response;
  }
  std::unique_ptr<auth::SaslExchange> exchange;
  if (sasl->may_change_to(request.mechanism))
    exchange = begin_exchange(ctx.services(), ctx.session(), request.mechanism);
  sasl->begin(std::string(request.mechanism), ctx.api_version, std::move(exchange), now);
  co_return response;
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::sasl_handshake_handler
