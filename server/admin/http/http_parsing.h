#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "server/admin/http/http_message.h"

namespace muir::server {

// A request as it has arrived, with the headers that decide whether it is admitted.
struct ReceivedRequest {
  HttpRequest request;
  std::string host;
  std::string origin;
  std::string fetch_site;  // Sec-Fetch-Site.
  std::string content_type;
  std::string authorization;
  std::string forwarded_for;        // All lines of X-Forwarded-For, with commas between them.
  bool is_forwarded = false;        // It has a header that proxies add.
  std::string principal;            // Empty if the client has no certificate.
  bool has_requested_with = false;  // X-Requested-With, which the console sets.
  bool keeps_alive = false;
  bool accepts_gzip = false;
};

// Parses one request from the bytes of a connection.  Does no I/O.
class HttpRequestParser {
 public:
  static constexpr std::size_t kHeaderBytesMax = 16 << 10;
  static constexpr std::size_t kBodyBytesMax = 2 << 20;

  enum class State { incomplete, complete, malformed, too_large };

  HttpRequestParser();
  ~HttpRequestParser();

  // Removes what it has parsed from the front of `bytes`.
  State parse(std::string& bytes);

  // Returns whether the headers are complete, and the client waits for the status 100 before it sends the body.
  bool expects_continue() const;

  // Once the state is `complete`.
  ReceivedRequest take() { return std::move(received_); }

 private:
  struct Parser;
  State finish();

  std::unique_ptr<Parser> parser_;
  ReceivedRequest received_;
};

// Returns the status line and the headers, with those that keep browsers from running or embedding foreign content.
std::string header_of(const HttpResponse& response, bool keeps_alive);

}  // namespace muir::server
