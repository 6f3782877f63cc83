#include "server/admin/console/kafka_logins.h"

#include <algorithm>
#include <utility>

#include "auth/sasl/digest.h"
#include "server/admin/console/console_dialer.h"
#include "server/config/files/config_text.h"
#include "server/config/files/settings_file.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

ConfigResult<NodeSecuritySettings> settings_without_password(ConfigMap keys, const std::string& file) {
  constexpr std::string_view kSasl = "SASL_";
  const std::string protocol = to_upper(keys["security.protocol"]), mechanism = keys["sasl.mechanism"];
  if (keys["bootstrap.servers"].empty()) return invalid_config(file + " does not set bootstrap.servers");
  if (protocol != "SASL_SSL" && protocol != "SASL_PLAINTEXT")
    return invalid_config(file + ": security.protocol must be SASL_SSL or SASL_PLAINTEXT");
  if (mechanism != "PLAIN" && mechanism != "SCRAM-SHA-256" && mechanism != "SCRAM-SHA-512")
    return invalid_config(file + ": sasl.mechanism must be PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512");
  if (keys.contains("sasl.jaas.config"))
    return invalid_config(file + ": remove sasl.jaas.config, because each user logs in with its own password");
  keys["security.protocol"] = protocol.substr(kSasl.size());
  keys.erase("sasl.mechanism");
  const auto config = client_config_of(keys, file);
  if (!config) return invalid_config(config.error().message);
  NodeSecuritySettings settings = static_cast<const NodeSecuritySettings&>(*config);
  if (const auto loaded = NodeSecurity::load(settings); !loaded)
    return invalid_config(file + ": " + loaded.error().message);
  settings.login = ClientLogin{.mechanism = mechanism};
  return settings;
}

// NUL separates the fields of PLAIN.
bool fits_into_sasl(std::string_view text) {
  constexpr std::size_t kCredentialBytesMax = 4096;
  return !text.empty() && text.size() <= kCredentialBytesMax && text.find('\0') == std::string_view::npos;
}

HttpResponse cannot_verify() {
  return {.status = 503, .body = "The node cannot reach a broker to check the password; see its log.\n"};
}

}  // namespace

KafkaLogins::KafkaLogins(ConsoleSettings console, NodeSecuritySettings client)
    : console_(std::move(console)),
      client_(std::move(client)),
      key_(auth::random_bytes(auth::digest_bytes(auth::Digest::sha_256))) {}

ConfigResult<std::unique_ptr<KafkaLogins>> KafkaLogins::open(const std::string& file, ConsoleSettings console) {
  const std::string origin = "muir.admin.console.login.config: ";
  auto given = read_settings_file(file);
  if (!given) return invalid_config(origin + given.error().message);
  for (const std::string& warning : given->warnings)
    log_warn("Read the login settings of the console", field("warning", warning));
  for (auto& [key, value] : given->keys) value = std::string(trim(value));
  auto client = settings_without_password(given->keys, origin + file);
  if (!client) return client.error();
  console.bootstrap_servers = given->keys["bootstrap.servers"];
  console.security = nullptr;
  return std::unique_ptr<KafkaLogins>(new KafkaLogins(std::move(console), std::move(*client)));
}

BasicResult<HttpHandler, HttpResponse> KafkaLogins::log_in(const BasicCredentials& given, const HttpRequest& first) {
  const std::string& peer = first.peer;
  if (!fits_into_sasl(given.name) || !fits_into_sasl(given.password)) return login_required();
  const std::string claim = peer + " " + given.name + ":" + given.password;
  const OwnedBytes proof = auth::hmac(auth::Digest::sha_256, key_, as_bytes(claim));
  Security security = find_verified(proof);
  if (!security) {
    const auto turn = logins_.enter(peer);
    if (!turn) return too_many_requests("There are too many attempts to log in from this address.");
    auto verified = verify(given);
    if (!verified) return verified.error();
    security = std::move(*verified);
    const std::lock_guard lock(mutex_);
    if (verified_.size() == kVerifiedMax) verified_.erase(verified_.begin());
    verified_.push_back({proof, security, system_clock().now() + kVerifiedAgeMax});
  }
  return HttpHandler([this, security](const HttpRequest& request) { return respond(security, request); });
}

KafkaLogins::Security KafkaLogins::find_verified(const OwnedBytes& proof) {
  const Instant now = system_clock().now();
  const std::lock_guard lock(mutex_);
  std::erase_if(verified_, [now](const Verified& one) { return one.expires <= now; });
  const auto found = std::ranges::find(verified_, proof, &Verified::proof);
  return found == verified_.end() ? nullptr : found->security;
}

BasicResult<KafkaLogins::Security, HttpResponse> KafkaLogins::verify(const BasicCredentials& given) {
  NodeSecuritySettings settings = client_;
  settings.login->user = given.name;
  settings.login->password = given.password;
  const auto security = NodeSecurity::load(settings);
  if (!security) {
    log_failure(given.name, security.error().message);
    return cannot_verify();
  }
  const console::ConsoleDialer dialer(*security);
  for (const std::string& server : split_list(console_.bootstrap_servers)) {
    const auto connection = dialer.get().connect(server.substr(server.rfind('/') + 1));  // Without PROTOCOL://.
    if (connection) return *security;
    log_failure(given.name, connection.error().message);
    if (connection.error().code == NodeErrc::login_failed) return login_required();
  }
  return cannot_verify();
}

HttpResponse KafkaLogins::respond(const Security& security, const HttpRequest& request) {
  if (request.is_scrape())
    return {.status = 403, .body = "ACLs do not apply to /metrics, so it needs the role metrics, viewer or admin.\n"};
  // A browser requests all files of the console at once.
  const bool is_file = request.path.empty() || request.path.front() == "console";
  auto turn = is_file ? nullptr : requests_.enter(request.user);
  if (!is_file && !turn) return too_many_requests("Too many requests of this user are in progress.");
  ConsoleSettings settings = console_;
  settings.security = security;
  HttpResponse response = console_handler(std::move(settings))(request);
  response.held = std::move(turn);
  if (response.status == 502) {  // The password may have changed.  Then the next request gets the status 401.
    const std::lock_guard lock(mutex_);
    std::erase_if(verified_, [&security](const Verified& one) { return one.security == security; });
  }
  return response;
}

void KafkaLogins::log_failure(const std::string& user, const std::string& why) {
  const std::lock_guard lock(mutex_);
  if (log_limiter_.admits(system_clock().now()))
    log_info("Failed to log a Kafka user in to the console", field("user", user), field("why", why),
             field("not_logged_before", log_limiter_.left_out()));
}

}  // namespace muir::server
