#pragma once

#include <string_view>
#include <utility>

#include "wire/http/http_call.h"

namespace muir {

// Collects a response within the limits of its request.  The functions return false when a limit is exceeded.
class ResponseReceiver {
 public:
  static constexpr std::size_t kHeaderBytesMax = 64 << 10;

  // `call` outlives the receiver.
  explicit ResponseReceiver(const HttpCall& call) : call_(call) {}

  // Takes a status line or a header.  Interim responses may precede the final one.
  bool add_header(std::string_view line);
  bool add_body(std::string_view bytes);
  bool has_all_headers() const { return has_all_headers_; }
  HttpCallResponse take() { return std::move(response_); }

 private:
  const HttpCall& call_;
  bool has_all_headers_ = false;
  std::int64_t content_length_ = 0;
  std::size_t header_bytes_ = 0;
  HttpCallResponse response_;
};

}  // namespace muir
