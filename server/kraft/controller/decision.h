#pragma once

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/kraft/controller/record_batch.h"
#include "wire/base/bytes.h"

namespace muir::server {

// Strings that a response refers to and that are in no request.  They stay where they are when this is moved.
class Texts {
 public:
  Texts() = default;
  Texts(Texts&&) = default;
  Texts& operator=(Texts&&) = default;
  Texts(const Texts&) = delete;
  Texts& operator=(const Texts&) = delete;

  std::string_view keep(std::string text) { return kept_.emplace_back(std::move(text)); }
  std::optional<std::string_view> keep(std::optional<std::string> text) {
    if (!text) return std::nullopt;
    return keep(std::move(*text));
  }

 private:
  std::deque<std::string> kept_;  // Elements never move.
};

// Stands for a response that is kept elsewhere.
struct NoResponse {};

// The decision of the controller about one request: the records to append, and the response to send after the commit.
// Lifetime: the response's strings view `texts` and the request's own frame, never the controller's state; whoever
// holds the response holds this and the frame.
template <class Response = NoResponse>
struct Decision {
  std::vector<OwnedBytes> records;      // Whole frames; empty for a refusal, a validation or a read.
  bool is_atomic = true;                // All in one batch.  Otherwise the log may cut them into several.
  bool upgrades_kraft_version = false;  // The quorum has to become dynamic before the records are appended (KIP-853).
  Response response;
  Texts texts;
  std::string reason;  // For the log: why leaders change or a broker is fenced, or why a broker is refused.
};

}  // namespace muir::server
