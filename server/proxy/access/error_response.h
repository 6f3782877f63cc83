#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "server/errors/api_error.h"
#include "server/proxy/access/message_part.h"

namespace muir::server {

// Selects the levels of a response that get the error of a whole request.
enum class ErrorPlace : std::uint8_t {
  outermost,   // The first level that has an error code.
  top_only,    // The top level, also in versions where it has no error code.
  everywhere,  // The top level, and the results.
  results,     // The results, although the top level has an error code.
};

// The differences between the error responses of APIs, which follow Kafka's.
struct ErrorForm {
  ErrorPlace place = ErrorPlace::outermost;
  std::array<std::string_view, 2> unset{};  // Fields that are -1 in a failed result, unlike their schema's default.
};

// Fills `result` with the names of `element`, a topic, group or partition of a request, and gives it the error.  If
// the result has no error code, the results for the parts of `element` get the error.
void refuse_element(const MessagePart& element, const MessagePart& result, const ApiErrorView& denial,
                    const ErrorForm& form);

// Fills an empty response with the error for all of `request`.
void refuse_request(const MessagePart& request, const MessagePart& response, const ApiErrorView& denial,
                    const ErrorForm& form);

}  // namespace muir::server
