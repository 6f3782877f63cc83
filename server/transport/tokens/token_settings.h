#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "server/config/files/config_error.h"

namespace muir::server {

// When a token is renewed: sasl.login.refresh.* and sasl.login.retry.*.
struct TokenRenewal {
  double window_factor = 0;
  double window_jitter = 0;
  std::chrono::seconds min_period{};
  std::chrono::seconds buffer{};
  std::chrono::milliseconds retry_backoff{};
  std::chrono::milliseconds retry_backoff_max{};

  bool operator==(const TokenRenewal&) const = default;
};

// The request for a token to an issuer (RFC 6749).  Secret: never logged.
struct TokenEndpoint {
  std::string url;
  std::string headers;  // Each line ends with CR LF.
  std::string form;
  std::string assertion_file;  // If it is not empty, each request adds its content as `client_assertion`.
  std::string trusted_pem;     // Empty: the authorities of the system.
  bool checks_host_name = true;
  std::chrono::milliseconds connect_timeout{};
  std::chrono::milliseconds read_timeout{};

  bool operator==(const TokenEndpoint&) const = default;
};

// How this process gets its own OAuth tokens.  Exactly one of `file`, `fixed_token`, `endpoint` and `msk_options` is
// set. Secret: never logged.
struct TokenSettings {
  std::string file;
  std::string fixed_token;
  TokenEndpoint endpoint;
  std::optional<ConfigMap> msk_options;
  ConfigMap extensions;                 // Sent to the broker with the token (KIP-342).
  std::chrono::seconds lifetime_max{};  // Zero or less: no limit.
  TokenRenewal renewal;

  bool operator==(const TokenSettings&) const = default;
};

}  // namespace muir::server
