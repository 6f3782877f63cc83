#pragma once

#include <cstdio>
#include <optional>
#include <string>

#include "server/client/connection/client_error.h"

namespace muir::server {

// Buffers standard output and writes it in large chunks.  After a failure it writes nothing, and each flush() fails.
class BufferedOutput {
 public:
  std::string& text() { return text_; }
  ClientResult<> flush_if_large() { return text_.size() >= kOutputBytes ? flush() : ClientResult<>(); }
  ClientResult<> flush() {
    const bool is_written =
        failure_ || (std::fwrite(text_.data(), 1, text_.size(), stdout) == text_.size() && std::fflush(stdout) == 0);
    text_.clear();
    if (!is_written) failure_ = client_system_error("cannot write to standard output");
    if (failure_) return *failure_;
    return {};
  }

 private:
  static constexpr std::size_t kOutputBytes = 64 * 1024;

  std::string text_;
  std::optional<ClientError> failure_;
};

}  // namespace muir::server
