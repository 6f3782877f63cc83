#pragma once

#include <chrono>
#include <cstddef>
#include <stop_token>
#include <string>

namespace muir::server {

// One request to an HTTP server, without its URL.
struct HttpCall {
  std::chrono::steady_clock::time_point deadline;
  std::size_t response_bytes_max = 0;  // Of the body.
  std::string headers{};               // Further lines, each with CR LF.  The caller has checked their characters.
  std::string json_body{};             // If it is not empty, the method is POST instead of GET.
  std::string ca_file{};               // The trusted authorities in PEM.  Empty: those of the system.
  std::stop_token stop{};              // Ends the call as the deadline does.
  std::string form_body{};             // Like json_body, from form_encoded().  At most one of the two is set.
  std::string trusted_pem{};           // The trusted authorities as text.  It replaces ca_file.
  bool checks_host_name = true;        // Whether the server's certificate must name the host.
  std::chrono::milliseconds connect_timeout{};  // For the look-up and TCP, within the deadline.  Zero: none.
  std::chrono::milliseconds read_timeout{};     // The same for the TLS handshake, and for each read.
};

struct HttpCallResponse {
  unsigned status = 0;
  std::string reason;    // "Not Found"; may be empty.
  std::string location;  // Where a redirect leads.
  std::string body;
};

}  // namespace muir::server
