#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <stop_token>
#include <string>
#include <string_view>

#include "wire/base/bytes.h"
#include "wire/base/result.h"

namespace muir {

inline constexpr std::string_view kJsonContent = "application/json";
inline constexpr std::string_view kFormContent = "application/x-www-form-urlencoded";

// One request to an HTTP server, without its URL.
struct HttpCall {
  std::chrono::steady_clock::time_point deadline;
  std::size_t response_bytes_max = 0;  // The limit of the body.
  std::size_t error_bytes_max = 0;     // If not 0, the limit for a status other than 2xx.
  MutableByteView into{};              // If not empty, it receives and limits the body for a status of 2xx.
  std::string method{};                // Empty: POST with a body, and GET without.
  std::string headers{};               // Further lines, each with CR LF.  The caller has checked their characters.
  std::string_view content_type{};     // Sent only with a body.
  ByteView body{};
  std::stop_token stop{};  // Ends the call as the deadline does.

  std::string ca_file{};      // The trusted authorities in PEM, which need not be roots.  Empty: those of the system.
  std::string trusted_pem{};  // Replaces ca_file.
  bool checks_certificate = true;
  bool checks_host_name = true;  // Whether the server's certificate must name the host.
  bool bypasses_proxy = false;

  std::chrono::milliseconds connect_timeout{};  // For the look-up, TCP and TLS, within the deadline.  Zero: none.
  std::chrono::milliseconds read_timeout{};     // The longest time without a byte on a connection.  Zero: none.
};

struct HttpCallResponse {
  int status = 0;
  std::map<std::string, std::string> headers;  // The names are in lower case.
  std::string body;
  std::string reason;            // "Not Found"; may be empty.
  std::size_t filled_bytes = 0;  // The part of HttpCall::into that has the body.
  bool is_too_large = false;     // The body exceeds its limit, and is incomplete.

  bool is_success() const { return status >= 200 && status < 300; }
};

struct HttpCallError {
  enum class Kind : std::uint8_t {
    unavailable,    // The server or the network failed, or the call was stopped.  A retry may succeed.
    misconfigured,  // The URL or the trusted certificates are wrong.  The operator has to act.
    too_large,      // The server works, but the body exceeds its limit.  Only call_url() treats this as an error.
  };

  std::string message;  // Names the step that failed.  Has no secret.
  Kind kind = Kind::unavailable;
};

using HttpCallResult = BasicResult<HttpCallResponse, HttpCallError>;

}  // namespace muir
