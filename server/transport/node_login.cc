#include "server/transport/node_login.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "auth/sasl/sasl_client.h"
#include "server/transport/tokens/token_source.h"
#include "wire/schema/sasl_authenticate_request.h"
#include "wire/schema/sasl_authenticate_response.h"
#include "wire/schema/sasl_handshake_request.h"
#include "wire/schema/sasl_handshake_response.h"

namespace muir::server {
namespace {

using auth::SaslClient;
using wire::ErrorCode;

// A session is renewed after this part of its lifetime.
constexpr int kRenewalPercent = 80;
constexpr std::chrono::milliseconds kLifetimeMax = std::chrono::hours(24 * 365);

// How long a login in a server waits for the first token.  The wait cannot be cancelled, and its caller tries again.
constexpr std::chrono::milliseconds kFirstTokenWait{2000};
constexpr std::chrono::milliseconds kFirstTokenPoll{10};

Task<void> wait_for_first_token(TokenSource& tokens, std::chrono::milliseconds timeout) {
  const Clock& clock = Shard::current()->clock();
  const Instant deadline = clock.now() + timeout;
  while (tokens.state().is_pending() && clock.now() < deadline) co_await sleep_until(clock.now() + kFirstTokenPoll);
}

// One login in progress.
class LoginExchange {
 public:
  LoginExchange(LoginChannel& connection, Pool* pool) : connection_(connection), pool_(pool) {}

  std::chrono::milliseconds session_lifetime() const { return session_lifetime_; }

  Task<NodeResult<>> run(const ClientLogin& login) {
    const auto chosen = co_await choose_mechanism(login.mechanism);
    if (!chosen) co_return chosen.error();
    if (login.tokens) co_return co_await present_token(*login.tokens);
    const SaslClient::Login sasl_login{login.mechanism, login.user,         login.password,
                                       login.keytab,    login.service_name, connection_.address().host};
    auto sasl = co_await compute([&sasl_login] { return SaslClient::begin(sasl_login); });
    if (!sasl) co_return failed(sasl.error());
    OwnedBytes message = sasl->first();
    for (;;) {
      const auto challenge = co_await send(message);
      if (!challenge) co_return challenge.error();
      // The node's last message is empty unless it proves that the node knows the user.
      if (sasl->is_complete() && challenge->empty()) co_return NodeResult<>();
      auto response = co_await compute([&sasl, &challenge] { return sasl->respond(*challenge); });
      if (!response) co_return failed(response.error());
      if (sasl->is_complete() && response->empty()) co_return NodeResult<>();
      message = std::move(*response);
    }
  }

 private:
  NodeError failed(const std::string& why) const {
    return node_error(NodeErrc::login_failed, connection_.address().to_string() + ": " + why);
  }

  template <class F, class R = std::invoke_result_t<F&>>
  Task<R> compute(F work) {
    if (pool_ == nullptr) co_return work();
    co_return co_await pool_->run(std::move(work));
  }

  Task<NodeResult<>> choose_mechanism(const std::string& mechanism) {
    wire::SaslHandshakeRequest request;
    request.mechanism = mechanism;
    wire::SaslHandshakeResponse response;
    const auto received = co_await connection_.exchange(MessagePair(request, response));
    if (!received) co_return received.error();
    if (response.error_code == ErrorCode::NONE) co_return NodeResult<>();
    co_return failed(
        fmt::format("the mechanism {} is not supported, but {}", mechanism, fmt::join(response.mechanisms, ", ")));
  }

  Task<NodeResult<>> present_token(TokenSource& tokens) {
    co_await wait_for_first_token(tokens, kFirstTokenWait);
    const TokenSource::State state = tokens.state();
    if (state.is_pending()) co_return failed("failed to get an OAuth token: the issuer has not responded yet");
    if (state.message.empty()) co_return failed("failed to get an OAuth token: " + state.failure);
    const std::string message =
        state.for_host ? bearer_message(state.for_host(connection_.address().host), {}) : state.message;
    const auto challenge = co_await send(as_bytes(message));
    if (!challenge && challenge.error().code != NodeErrc::login_failed) co_return challenge.error();
    if (challenge && challenge->empty()) co_return NodeResult<>();
    tokens.note_rejection();
    // A challenge describes an error.  The node fails the login after the client has acknowledged it (RFC 7628).
    auto rejection = challenge;
    if (challenge) rejection = co_await send(as_bytes(std::string_view("\1")));
    NodeError error = rejection ? failed("the token was rejected") : rejection.error();
    if (!state.failure.empty()) error.message += "; failed to renew the token: " + state.failure;
    co_return error;
  }

  // Sends one message of the mechanism, and returns the node's.
  Task<NodeResult<OwnedBytes>> send(ByteView message) {
    wire::SaslAuthenticateRequest request;
    request.auth_bytes = message;
    wire::SaslAuthenticateResponse response;
    const auto received = co_await connection_.exchange(MessagePair(request, response));
    if (!received) co_return received.error();
    session_lifetime_ = std::chrono::milliseconds(response.session_lifetime_ms);
    if (response.error_code == ErrorCode::NONE)
      co_return OwnedBytes(response.auth_bytes.begin(), response.auth_bytes.end());
    NodeError error = failed(std::string(response.error_message.value_or(wire::name(response.error_code))));
    const bool is_temporary = response.error_code == ErrorCode::NETWORK_EXCEPTION;
    if (is_temporary) error.code = NodeErrc::unreachable;
    co_return error;
  }

  LoginChannel& connection_;
  Pool* const pool_;
  std::chrono::milliseconds session_lifetime_{0};
};

class NodeChannel final : public LoginChannel {
 public:
  NodeChannel(NodeConnection& connection, std::chrono::milliseconds timeout)
      : connection_(connection), timeout_(timeout) {}

  const NodeAddress& address() const override { return connection_.address(); }

  Task<NodeResult<>> exchange(MessagePair messages) override {
    auto frame = co_await connection_.exchange(messages, timeout_);
    if (!frame) co_return frame.error();
    last_ = std::move(*frame);
    co_return NodeResult<>();
  }

 private:
  NodeConnection& connection_;
  const std::chrono::milliseconds timeout_;
  ResponseFrame last_;
};

}  // namespace

Task<NodeResult<>> log_in(NodeConnection& connection, const ClientLogin& login, Pool* pool,
                          std::chrono::milliseconds timeout) {
  // A command has no pool.  It does not try again, so it waits for as long as its user allows.
  if (login.tokens && pool == nullptr) co_await wait_for_first_token(*login.tokens, timeout - kFirstTokenWait);
  NodeChannel channel(connection, timeout);
  const auto renewal = co_await log_in(channel, login, pool);
  if (!renewal) co_return renewal.error();
  connection.set_next_login(*renewal);
  co_return NodeResult<>();
}

Task<NodeResult<Instant>> log_in(LoginChannel& channel, const ClientLogin& login, Pool* pool) {
  const Instant began = Shard::current()->clock().now();
  LoginExchange exchange(channel, pool);
  const auto done = co_await exchange.run(login);
  if (!done) co_return done.error();
  const std::chrono::milliseconds lifetime = std::min(exchange.session_lifetime(), kLifetimeMax);
  if (lifetime.count() <= 0) co_return Instant::max();
  const auto until_renewal = lifetime * kRenewalPercent / 100;
  co_return began + until_renewal;
}

}  // namespace muir::server
