#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "auth/tls/base/tls_settings.h"
#include "server/config/files/config_error.h"
#include "server/config/keys/config_value.h"

namespace muir::server {

// Reads options as Strimzi's OAuth library does.  The first of these places that has `oauth.client.id` decides: the
// system property, the variable OAUTH_CLIENT_ID, the variable `oauth.client.id`, the given options.
// Keeps the first problem, so that a caller reads everything and checks once.
class StrimziOptions {
 public:
  explicit StrimziOptions(ConfigMap given);

  // From now on, `oauth.NAME` is only read if `prefix` followed by NAME is not set.
  void prefer(std::string_view prefix) { preferred_prefix_ = prefix; }

  std::optional<std::string> text(std::string_view name);
  bool flag(std::string_view name, bool fallback);
  std::int32_t number(std::string_view name, std::int32_t fallback);

  // Returns an http: or https: URL without a user or password.
  std::optional<std::string> url(std::string_view name);

  // Returns a system property of the JVM itself.
  std::optional<std::string> property(std::string_view name) const;

  // Records the problem "NAME WHY".  `why` has no secret.
  void reject(std::string_view name, std::string_view why);

  // Empty if there is none.
  const std::string& problem() const { return problem_; }

  // Returns every option that was asked for and is set.  Secret.
  const ConfigMap& found() const { return found_; }

 private:
  std::optional<std::string> look_up(std::string_view name);
  std::string deciding_name(std::string_view name);

  const ConfigMap given_;
  const ConfigMap properties_;
  ConfigMap found_;
  ConfigMap origins_;  // Of the options that are not from `given_`.
  std::string preferred_prefix_;
  std::string problem_;
};

// How the library connects to an authorization server.
struct StrimziHttpSettings {
  auth::TlsSettings::Store truststore;  // Without a location or certificates: the system's authorities.
  bool checks_host_name = true;
  bool sends_accept_header = true;
  std::chrono::seconds connect_timeout{};
  std::chrono::seconds read_timeout{};
  std::int32_t retries = 0;
  std::chrono::milliseconds retry_pause{};
};

// Reads oauth.ssl.*, oauth.http.*, the time-outs and oauth.include.accept.header.  Opens no file.
StrimziHttpSettings read_strimzi_http(StrimziOptions& options);

}  // namespace muir::server
