#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "server/client/connection/operation_result.h"

namespace muir::server::console {

namespace json = boost::json;

// The query parameters or the JSON body of a request.  A function that reads a wrong argument returns a harmless value,
// and finish() reports the first such error.
class ApiArguments {
 public:
  static constexpr std::size_t kTextBytesMax = 32'767;  // The longest string of Kafka's protocol.

  explicit ApiArguments(json::object values) : values_(std::move(values)) {}

  // Returns null if the argument is absent or null.
  const json::value* find(std::string_view name);

  std::optional<std::string> text(std::string_view name);
  std::string required_text(std::string_view name);
  std::optional<bool> boolean(std::string_view name);

  // Also accepts a string of digits, in which JavaScript can send 64 bits.
  std::optional<std::int64_t> integer(std::string_view name, std::int64_t min, std::int64_t max);

  // Reads a list of at least one partition index.  The result is empty if the argument is absent.
  std::set<std::int32_t> partitions(std::string_view name);

  // Reads an object whose values are strings or null.
  std::map<std::string, std::optional<std::string>> texts(std::string_view name);

  void reject(std::string_view name, std::string_view problem);

  // Fails if an argument was rejected, or was never read.  Call it before acting on the arguments.
  operations::OperationResult<> finish();

 private:
  json::object values_;
  std::set<std::string, std::less<>> read_;
  std::string problem_;
};

}  // namespace muir::server::console
