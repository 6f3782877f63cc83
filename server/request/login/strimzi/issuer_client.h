#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "auth/sasl/json_web_keys.h"
#include "auth/sasl/password_verifier.h"
#include "server/config/listeners/sasl_strimzi.h"

namespace muir::server {

struct TokenFailure {
  std::string reason;         // For the log.  It has no secret.
  bool is_retriable = false;  // It says nothing about the client's credentials.
  bool is_rejection = false;  // The server would respond to the same request in the same way.
};

template <class T>
using TokenResult = BasicResult<T, TokenFailure>;

// Returns whether the text is printable ASCII without blanks, so that it can stand in an HTTP header.
bool is_token_text(std::string_view text);

// The requests of one handler to its authorization server.  Each function blocks, and returns soon after a stop
// request.  Used from any thread but a shard.
class IssuerClient {
 public:
  // `settings` outlive the client.
  explicit IssuerClient(const StrimziHandlerSettings& settings) : settings_(settings) {}

  // Reads the trust store and the node's bearer token.
  TokenResult<void> check_files();

  // Tries once.
  TokenResult<auth::JsonWebKeys> fetch_keys(const std::stop_token& stop);

  // These try again as oauth.http.retries says.  The values are JSON objects.
  TokenResult<std::string> request_token(const auth::UserPassword& client, const std::stop_token& stop);
  TokenResult<boost::json::value> introspect(const std::string& token, const std::stop_token& stop);
  TokenResult<boost::json::value> fetch_user_info(const std::string& token, const std::stop_token& stop);

 private:
  struct Request {
    std::string url;
    std::optional<std::string> client_authorization{};  // A header.  Without it, the node's credentials are sent.
    std::string form{};
  };

  TokenResult<std::string> trusted_pem();
  TokenResult<std::string> own_authorization() const;
  TokenResult<std::string> send(const Request& request, const std::stop_token& stop);
  TokenResult<boost::json::value> send_with_retries(const Request& request, const std::stop_token& stop);

  const StrimziHandlerSettings& settings_;
  std::mutex mutex_;
  std::optional<std::string> trusted_pem_;  // Read once, under mutex_.
};

}  // namespace muir::server
