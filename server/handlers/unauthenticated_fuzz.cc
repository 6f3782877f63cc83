// Sends random bytes to a SASL listener as an unauthenticated client: in frames of any size or without frames, and in
// pieces.  The client must not become authenticated, reach handlers other than those of a login, get large responses,
// or leave allocated memory behind.
//
// The input is a byte of options and then frames, each after two bytes with its length.  If the first option is set,
// the rest of the input is the stream itself.
// fuzz runs: 30000
#include <algorithm>
#include <array>
#include <cstring>
#include <random>

#include "auth/acl/authorizer.h"
#include "server/config/broker_config.h"
#include "server/handlers/all_apis.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/net/connection.h"
#include "server/net/pipeline.h"
#include "server/request/login/sasl_session.h"
#include "server/request/services.h"
#include "server/request/token_credentials.h"
#include "server/runtime/loggers.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/transport/errc.h"
#include "server/transport/fake_transport_testing.h"

extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t size_max);

namespace muir::server {
namespace {

constexpr std::size_t kFrameBytesMax = 512 * 1024;
constexpr std::chrono::seconds kAuthenticationMax{10};
constexpr std::size_t kResponseBytesMax = 8 * 1024;  // For one request.

Task<Result<PendingResponse>> fail_if_called(RequestContext&, ByteView) {
  CHECK(!"a handler was called before authentication");
  co_return NetErrc::request_malformed;
}

// Returns a table with every API key.  All handlers except those of a login fail the test.
ApiTable table_that_allows_logins() {
  std::vector<Api> apis;
  const ApiTable served(all_apis());
  for (std::int16_t key = 0; key < 100; ++key) {
    const Api* const api = served.find(key);
    const bool is_of_login = api != nullptr && api->before_authentication;
    apis.push_back(
        is_of_login ? *api : Api{static_cast<wire::ApiKey>(key), 0, 20, Listeners::all, false, false, fail_if_called});
  }
  return ApiTable(std::move(apis));
}

// Returns a placeholder for a service that unauthenticated clients never use, with room for any of them.
template <class T>
T& unused() {
  alignas(64) static std::byte memory[64 * 1024];
  return reinterpret_cast<T&>(memory);
}

std::shared_ptr<const SaslListenerConfig> listener() {
  auto config = std::make_shared<SaslListenerConfig>();
  config->enabled = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"};
  for (const std::string& mechanism : config->enabled) config->mechanisms.try_emplace(mechanism);
  config->plain_users = auth::PlainUsers{{"alice", "a password that no fuzzer finds"}};
  constexpr std::chrono::hours kNever{24 * 365};
  auto keys = std::make_shared<auth::KeyRing>(auth::KeyRing::Intervals{kNever, kNever});
  const Instant now = ManualClock().now();
  for (const std::string_view key_id : {"", "unknown"}) {  // Then no token causes a fetch.
    static_cast<void>(keys->begin_fetch(key_id, now));
    keys->end_fetch(std::make_shared<auth::JsonWebKeys>(*auth::JsonWebKeys::parse("{\"keys\":[]}")));
  }
  config->oauth = SaslListenerConfig::OAuth{"", {}, std::move(keys)};
  return config;
}

// A fake broker with the services that unauthenticated clients can use.
struct FakeBroker {
  ManualClock clock;
  Shard shard{ShardId{0}, "test", clock};
  BrokerConfig config;
  std::string cluster_id = "cluster";
  auth::Authorizer authorizer;
  AuditLog audit{clock};
  MetadataCache metadata{1};
  Pool threads{0};
  const std::vector<Shard*> shards{&shard};
  ClientQuotaManager quotas{shards, threads, {}, nullptr};
  TokenCredentials token_credentials{std::nullopt, shard, threads};
  const ApiTable apis = table_that_allows_logins();
  Services services{.apis = apis,
                    .config = config,
                    .cluster_id = cluster_id,
                    .clock = clock,
                    .authorizer = authorizer,
                    .audit = audit,
                    .shards = shards,
                    .metadata = metadata,
                    .quotas = quotas,
                    .token_credentials = token_credentials,
                    .pool = threads,
                    .request_pool = threads,
                    .login_pool = threads};
  std::shared_ptr<const SaslListenerConfig> sasl = listener();
  BufferPool pool;
  RequestMemory requests{{.bytes_max = 1 << 20, .principal_bytes_max = 1 << 18}};
  UnsentResponses held{1 << 20};
  BeginRequest begin = [this](Session& session, Frame frame) {
    return begin_request(services, session, std::move(frame));
  };

  FakeBroker() {
    set_logger_level(kRootLogger, LogLevel::kFatal);  // Otherwise logging would take most of the time.
    config.muir_decoded_request_max_bytes = 1 << 20;
  }
};

// One connection of an unauthenticated client, from its first byte to its end.
class UnauthenticatedClient {
 public:
  explicit UnauthenticatedClient(FakeBroker& broker) : broker_(broker) {
    Session session;
    session.security_protocol = SecurityProtocol::SASL_PLAINTEXT;
    session.sasl = std::make_shared<SaslSession>(broker.sasl);
    auto transport = std::make_unique<FakeTransport>(broker.shard);
    peer_ = transport.get();
    static const Connection::Limits kLimits{.frame_bytes_max = kFrameBytesMax,
                                            .unauthenticated_frame_bytes_max = kFrameBytesMax,
                                            .idle_max = std::chrono::minutes(10),
                                            .authentication_max = kAuthenticationMax,
                                            .request_progress_max = std::chrono::seconds(30),
                                            .response_progress_max = std::chrono::seconds(30)};
    run_on(broker.shard, [&] {
      connection_ =
          std::make_unique<Connection>(broker.begin, std::move(session), std::move(transport),
                                       Connection::Memory{broker.pool, broker.requests, broker.held}, kLimits);
      tasks_.spawn("connection", run(*connection_));
    });
  }

  void send(std::string_view bytes, std::size_t piece) {
    for (; !bytes.empty() && !has_ended_; bytes.remove_prefix(std::min(piece, bytes.size()))) {
      run_on(broker_.shard, [&] { peer_->send(bytes.substr(0, piece)); });
      CHECK(!connection_->session().is_authenticated);
    }
    ++sent_;
  }

  // The connection must end when the time for a login is over.
  ~UnauthenticatedClient() {
    broker_.clock.advance(kAuthenticationMax + std::chrono::milliseconds(1));
    run_turns(broker_.shard);
    CHECK(has_ended_);
    CHECK(peer_->received().size() <= kResponseBytesMax * (sent_ + 1) + kResponseBytesMax * frames_in_stream_);
    run_on(broker_.shard, [this] { connection_.reset(); });
    CHECK(broker_.requests.used() == 0 && broker_.pool.in_use() == 0 && broker_.held.bytes() == 0);
  }

  void may_hold_frames(std::size_t count) { frames_in_stream_ = count; }

 private:
  Task<void> run(Connection& connection) {
    static_cast<void>(co_await connection.run());
    has_ended_ = true;
  }

  FakeBroker& broker_;
  FakeTransport* peer_ = nullptr;
  std::unique_ptr<Connection> connection_;
  TaskGroup tasks_;
  std::size_t sent_ = 0;
  std::size_t frames_in_stream_ = 0;
  bool has_ended_ = false;
};

std::string sized(std::string_view frame) {
  std::string bytes(4, '\0');
  store_big_endian(reinterpret_cast<std::byte*>(bytes.data()), static_cast<std::int32_t>(frame.size()));
  return bytes.append(frame);
}

std::string header(wire::ApiKey key, std::int16_t version, bool is_flexible) {
  std::string bytes(10, '\0');
  auto* const at = reinterpret_cast<std::byte*>(bytes.data());
  store_big_endian(at, static_cast<std::int16_t>(key));
  store_big_endian(at + 2, version);
  store_big_endian(at + 8, std::int16_t{-1});
  if (is_flexible) bytes += '\0';
  return bytes;
}

std::string with_size16(std::string_view text) {
  return std::string{static_cast<char>(text.size() >> 8), static_cast<char>(text.size())}.append(text);
}

std::string with_size32(std::string_view text) { return std::string(2, '\0') + with_size16(text); }

// Returns requests and tokens of logins, which the mutator combines and damages.
const std::vector<std::string>& steps() {
  using enum wire::ApiKey;
  static const std::vector<std::string> kSteps = [] {
    std::vector<std::string> all{
        header(API_VERSIONS, 0, false),  header(API_VERSIONS, 3, true) + std::string("\4abc\4abc\0", 9),
        header(API_VERSIONS, 99, false), header(METADATA, 9, true),
        header(PRODUCE, 9, true),
    };
    for (const char* mechanism : {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "GSSAPI", "plain"}) {
      for (const std::int16_t version : {0, 1})
        all.push_back(header(SASL_HANDSHAKE, version, false) + with_size16(mechanism));
    }
    for (const std::string& token :
         {std::string("\0alice\0wrong", 12), std::string("bob\0alice\0wrong", 15), std::string("n,,n=alice,r=nonce"),
          std::string("n,a=bob,n=alice,r=nonce,tokenauth=true"), std::string("c=biws,r=nonce,p=AAAA"),
          std::string("n,,\1auth=Bearer e30.e30.\1\1"),
          std::string("n,a=x,\1auth=Bearer eyJhbGciOiJub25lIn0.e30.\1\1")}) {
      all.push_back(token);
      all.push_back(header(SASL_AUTHENTICATE, 0, false) + with_size32(token));
      all.push_back(header(SASL_AUTHENTICATE, 2, true) + static_cast<char>(token.size() + 1) + token + '\0');
    }
    return all;
  }();
  return kSteps;
}

}  // namespace

}  // namespace muir::server

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size, std::size_t size_max,
                                               unsigned seed) {
  std::minstd_rand random(seed);
  if (random() % 3 == 0) return LLVMFuzzerMutate(data, size, size_max);
  const auto& steps = muir::server::steps();
  const std::string& step = steps[random() % steps.size()];
  if (size == 0) data[size++] = 0;
  if (size + 2 + step.size() > size_max) return LLVMFuzzerMutate(data, size, size_max);
  data[size] = static_cast<std::uint8_t>(step.size() >> 8);
  data[size + 1] = static_cast<std::uint8_t>(step.size());
  std::memcpy(data + size + 2, step.data(), step.size());
  return size + 2 + step.size();
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir::server;
  static FakeBroker broker;
  if (size == 0) return 0;
  static constexpr std::array<std::size_t, 4> kPieces{1, 7, 64, std::size_t{1} << 20};
  const std::size_t piece = kPieces[data[0] >> 1 & 3];
  std::string_view rest(reinterpret_cast<const char*>(data + 1), size - 1);
  UnauthenticatedClient client(broker);
  if (data[0] & 1) {
    client.may_hold_frames(size / 4);
    client.send(rest, piece);
    return 0;
  }
  while (rest.size() >= 2) {
    const std::size_t length = static_cast<std::uint8_t>(rest[0]) * 256u + static_cast<std::uint8_t>(rest[1]);
    rest.remove_prefix(2);
    const std::string_view frame = rest.substr(0, length);
    rest.remove_prefix(frame.size());
    client.send(sized(frame), piece);
  }
  return 0;
}
