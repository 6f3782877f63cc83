#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/kraft/controller/state/record_batch.h"
#include "wire/base/bytes.h"
#include "wire/base/kept_texts.h"

namespace muir::server {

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
  KeptTexts texts;
  std::string reason;  // For the log: why leaders change or a broker is fenced, or why a broker is refused.
};

}  // namespace muir::server
