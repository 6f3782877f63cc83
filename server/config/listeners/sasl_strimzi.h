#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "auth/sasl/jaas.h"
#include "server/config/listeners/listener_keys.h"
#include "server/config/listeners/strimzi_options.h"

namespace muir::auth {
struct ClaimRules;
}  // namespace muir::auth

// The settings of Strimzi's server callback handlers, which are built in (docs/secure/strimzi-oauth.md).
namespace muir::server {

inline constexpr std::string_view kStrimziBearerHandler =
    "io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler";
inline constexpr std::string_view kStrimziPlainHandler =
    "io.strimzi.kafka.oauth.server.plain.JaasServerOauthOverPlainValidatorCallbackHandler";
inline constexpr std::string_view kStrimziPrincipalBuilder = "io.strimzi.kafka.oauth.server.OAuthKafkaPrincipalBuilder";

// The options of the handler for one mechanism of one listener.  Secret.
struct StrimziHandlerSettings {
  struct Keys {
    std::optional<std::string> url;
    std::chrono::seconds refresh{};
    std::chrono::seconds expiry{};
    std::chrono::seconds pause_min{};
    bool ignores_use = false;
    bool fails_fast = true;
  };

  struct Introspection {
    std::optional<std::string> url;
    std::string token_parameter;
    std::optional<std::string> user_info_url;
  };

  // How a client's id and secret are exchanged for a token.
  struct Grant {
    std::optional<std::string> url;  // Only for PLAIN.
    std::vector<std::pair<std::string, std::string>> form;
  };

  // How the node authenticates to the endpoints for keys and introspection.
  struct Credentials {
    std::optional<std::string> client_id;
    std::optional<std::string> client_secret;
    std::optional<std::string> token;
    std::optional<std::string> token_file;
  };

  std::string name;   // listener.name.LISTENER.MECHANISM
  ConfigMap options;  // What the other members were read from.
  Keys keys;          // Exactly one of `keys` and `introspection` has a URL.
  Introspection introspection;
  Grant grant;
  Credentials credentials;
  StrimziHttpSettings http;
  std::shared_ptr<const auth::ClaimRules> rules;
};

class TokenValidator;

struct StrimziHandler {
  StrimziHandlerSettings settings;
  bool has_principal_builder = false;  // Without it, the principal of a PLAIN login is the name that the client sent.
  std::shared_ptr<TokenValidator> validator;  // Only TokenValidator::of() uses it, under its lock.
};

// Returns whether the listener names Strimzi's handler for this mechanism.
bool names_strimzi_handler(const ListenerKeys& keys, std::string_view mechanism);

// Reads the options from `jaas`, the environment and the system properties.  Fails on one that is unknown or not
// implemented.  Opens no file and contacts no server.
ConfigResult<std::shared_ptr<StrimziHandler>> read_strimzi_handler(const ListenerKeys& keys, std::string_view mechanism,
                                                                   const std::optional<auth::JaasEntry>& jaas,
                                                                   std::vector<std::string>& warnings);

// Fails if `settings` name a handler for another mechanism than its own, or differ from the operator's `file` in a
// handler or its JAAS text.  The options name URLs and files, so no client may set them (CVE-2025-27817).
ConfigResult<> check_strimzi_keys(const ConfigMap& settings, const ConfigMap& file);

}  // namespace muir::server
