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
};

struct HttpCallResponse {
  unsigned status = 0;
  std::string reason;    // "Not Found"; may be empty.
  std::string location;  // Where a redirect leads.
  std::string body;
};

}  // namespace muir::server
