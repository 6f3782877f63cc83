#include "server/client/admin/json_values.h"

#include <algorithm>

#include "wire/codec/utf8.h"

namespace muir::server::operations {
namespace {

bool is_before(const json::value& a, const json::value& b) {
  if (a.kind() != b.kind()) return a.kind() < b.kind();
  if (a.is_string()) return a.get_string() < b.get_string();
  return a.is_int64() && a.get_int64() < b.get_int64();
}

}  // namespace

json::value json_text(std::optional<std::string_view> text) {
  if (!text) return nullptr;
  return json::string(wire::replace_invalid_utf8(*text));
}

json::value json_known(std::int64_t number) { return number < 0 ? json::value() : json::value(number); }

json::value json_numbers(const std::vector<std::int32_t>& numbers) {
  return json::array(numbers.begin(), numbers.end());
}

json::array sorted_by(json::array objects, std::initializer_list<std::string_view> keys) {
  std::stable_sort(objects.begin(), objects.end(), [keys](const json::value& a, const json::value& b) {
    for (const std::string_view key : keys)
      if (a.at(key) != b.at(key)) return is_before(a.at(key), b.at(key));
    return false;
  });
  return objects;
}

void add_warnings(json::array& warnings, const std::vector<OperationError>& errors) {
  constexpr std::size_t kWarningsMax = 20;  // A failed broker may cause one for each of its partitions.
  for (const OperationError& error : errors) {
    if (warnings.size() >= kWarningsMax) return;
    json::value text = json_text(error.to_string());
    if (std::ranges::find(warnings, text) == warnings.end()) warnings.push_back(std::move(text));
  }
}

}  // namespace muir::server::operations
