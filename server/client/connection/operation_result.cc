#include "server/client/connection/operation_result.h"

#include <fmt/format.h>

#include "wire/codec/utf8.h"

namespace muir::server::operations {

std::string OperationError::name() const {
  const std::string_view known = wire::name(code);
  return known.empty() ? fmt::format("ERROR_{}", static_cast<int>(code)) : std::string(known);
}

std::string OperationError::to_string() const { return cause == Cause::refused ? name() + ": " + message : message; }

OperationError refused(wire::ErrorCode code, std::string_view subject, std::optional<std::string_view> message) {
  const std::string text =
      message && !message->empty() ? std::string(*message) : fmt::format("The request for {} failed.", subject);
  return {OperationError::Cause::refused, code, wire::replace_invalid_utf8(text)};
}

OperationError unreachable(std::string_view message) {
  return {OperationError::Cause::unreachable, wire::ErrorCode::NETWORK_EXCEPTION, wire::replace_invalid_utf8(message)};
}

OperationError invalid_argument(std::string_view message) {
  return {OperationError::Cause::invalid_argument, wire::ErrorCode::INVALID_REQUEST,
          wire::replace_invalid_utf8(message)};
}

OperationError operation_error(const ClientError& error) {
  return error.code == wire::ErrorCode::NONE ? unreachable(error.message) : refused(error.code, "", error.message);
}

}  // namespace muir::server::operations
