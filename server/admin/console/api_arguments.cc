#include "server/admin/console/api_arguments.h"

#include <utility>

#include <fmt/format.h>

#include "wire/base/java_integer.h"

namespace muir::server::console {
namespace {

std::optional<std::int64_t> integer_of(const json::value& value) {
  if (value.is_int64()) return value.get_int64();
  return value.is_string() ? parse_number<std::int64_t>(value.get_string()) : std::nullopt;
}

bool is_text(const json::value& value) {
  return value.is_string() && value.get_string().size() <= ApiArguments::kTextBytesMax;
}

}  // namespace

const json::value* ApiArguments::find(std::string_view name) {
  read_.emplace(name);
  const json::value* value = values_.if_contains(name);
  return value != nullptr && !value->is_null() ? value : nullptr;
}

std::optional<std::string> ApiArguments::text(std::string_view name) {
  const json::value* value = find(name);
  if (value == nullptr) return std::nullopt;
  if (is_text(*value)) return std::string(value->get_string());
  reject(name, fmt::format("must be a string of at most {} bytes", kTextBytesMax));
  return std::nullopt;
}

std::string ApiArguments::required_text(std::string_view name) {
  std::string value = text(name).value_or("");
  if (value.empty()) reject(name, "is required");
  return value;
}

std::optional<bool> ApiArguments::boolean(std::string_view name) {
  const json::value* value = find(name);
  if (value == nullptr) return std::nullopt;
  if (value->is_bool()) return value->get_bool();
  reject(name, "must be true or false");
  return std::nullopt;
}

std::optional<std::int64_t> ApiArguments::integer(std::string_view name, std::int64_t min, std::int64_t max) {
  const json::value* value = find(name);
  if (value == nullptr) return std::nullopt;
  const auto number = integer_of(*value);
  if (number && *number >= min && *number <= max) return number;
  reject(name, fmt::format("must be an integer from {} to {}", min, max));
  return std::nullopt;
}

std::map<std::string, std::optional<std::string>> ApiArguments::texts(std::string_view name) {
  std::map<std::string, std::optional<std::string>> found;
  const json::value* value = find(name);
  if (value == nullptr) return found;
  if (!value->is_object()) {
    reject(name, "must be an object");
    return found;
  }
  for (const auto& [key, entry] : value->get_object()) {
    if (key.size() > kTextBytesMax || !(entry.is_null() || is_text(entry)))
      reject(name, fmt::format("must contain strings of at most {} bytes", kTextBytesMax));
    else
      found[key] = entry.is_null() ? std::nullopt : std::optional<std::string>(entry.get_string());
  }
  return found;
}

std::set<std::int32_t> ApiArguments::partitions(std::string_view name) {
  std::set<std::int32_t> indexes;
  const json::value* value = find(name);
  if (value == nullptr) return indexes;
  if (!value->is_array() || value->get_array().empty()) {
    reject(name, "must be a list of at least one partition");
    return indexes;
  }
  for (const json::value& element : value->get_array()) {
    const std::int64_t index = integer_of(element).value_or(-1);
    if (index < 0 || !std::in_range<std::int32_t>(index)) reject(name, "must contain numbers of partitions");
    indexes.insert(static_cast<std::int32_t>(index));
  }
  return indexes;
}

void ApiArguments::reject(std::string_view name, std::string_view problem) {
  if (problem_.empty()) problem_ = fmt::format("{} {}", name, problem);
}

operations::OperationResult<> ApiArguments::finish() {
  for (const auto& entry : values_) {
    const std::string_view name = entry.key();
    if (!read_.contains(name)) reject(name, "is not an argument of this request");
  }
  if (problem_.empty()) return {};
  return operations::invalid_argument(problem_);
}

}  // namespace muir::server::console
