#pragma once

#include <string_view>
#include <utility>

#include "storage/stores/cloud/cloud_request.h"

namespace muir::storage {

// Collects a response within the limits of its request.  The functions return false when a limit is exceeded.
class ResponseReceiver {
 public:
  static constexpr std::size_t kHeaderBytesMax = 64 << 10;
  static constexpr std::size_t kErrorBytesMax = 64 << 10;

  explicit ResponseReceiver(const CloudRequest& request)
      : into_(request.into), bytes_max_(request.response_bytes_max) {}

  // Takes a status line or a header.  A proxy's response and interim ones may precede the final one.
  bool add_header(std::string_view line);
  bool add_body(std::string_view bytes);
  CloudResponse take() { return std::move(response_); }

 private:
  MutableByteView into_;
  std::size_t bytes_max_;
  std::size_t header_bytes_ = 0;
  CloudResponse response_;
};

// Returns `text` without spaces, tabs and line ends around it.
std::string_view without_blanks(std::string_view text);

}  // namespace muir::storage
