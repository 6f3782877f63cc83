#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "server/client/connection/client_error.h"
#include "wire/base/result.h"
#include "wire/codec/error_code.h"

namespace muir::server::operations {

// Why an operation failed.
struct OperationError {
  enum class Cause : std::uint8_t {
    refused,           // The cluster responded with `code`, or its state does not allow the operation.
    unreachable,       // A connection, a login or a request failed.  A change may have been made nevertheless.
    invalid_argument,  // A parameter is wrong, and nothing was changed.
  };

  Cause cause = Cause::refused;
  wire::ErrorCode code = wire::ErrorCode::NONE;  // NETWORK_EXCEPTION if unreachable, INVALID_REQUEST for an argument.
  std::string message;                           // UTF-8.  May contain any text from the cluster or the caller.

  std::string name() const;       // Kafka's name of the code: "TOPIC_ALREADY_EXISTS".
  std::string to_string() const;  // "NAME: message"; without the name unless the cluster refused.
};

template <class T = void>
using OperationResult = BasicResult<T, OperationError>;

// The result of an operation: a JSON object whose strings are UTF-8.  Its lists are sorted by their first keys.  What
// is not known is null.  "warnings" is a list of texts that say which parts are missing, and why.
using JsonResult = OperationResult<boost::json::value>;

// Returns the error of a response.  Its message is the broker's, or names `subject`, such as "topic orders".
OperationError refused(wire::ErrorCode code, std::string_view subject, std::optional<std::string_view> message = {});
OperationError unreachable(std::string_view message);
OperationError invalid_argument(std::string_view message);
// An error without a code counts as unreachable.
OperationError operation_error(const ClientError& error);

}  // namespace muir::server::operations
