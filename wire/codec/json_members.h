#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

// Reads members of untrusted JSON.  `object` is a boost::json::object or any boost::json::value.  A member that is
// absent or has another type gives an empty result.
namespace muir::json_members {

// Returns null for invalid JSON.
inline boost::json::value parse_or_null(std::string_view text) {
  boost::system::error_code error;
  return boost::json::parse(text, error);
}

inline const boost::json::value* find(const boost::json::object& object, std::string_view name) {
  return object.if_contains(name);
}

inline const boost::json::value* find(const boost::json::value& object, std::string_view name) {
  return object.is_object() ? find(object.get_object(), name) : nullptr;
}

std::string_view text(const auto& object, std::string_view name) {
  const boost::json::value* const member = find(object, name);
  return member != nullptr && member->is_string() ? std::string_view(member->get_string()) : std::string_view();
}

template <class Int = std::int64_t>
std::optional<Int> integer(const auto& object, std::string_view name) {
  const boost::json::value* const member = find(object, name);
  if (member == nullptr || !member->is_int64() || !std::in_range<Int>(member->get_int64())) return std::nullopt;
  return static_cast<Int>(member->get_int64());
}

std::span<const boost::json::value> list(const auto& object, std::string_view name) {
  const boost::json::value* const member = find(object, name);
  if (member == nullptr || !member->is_array()) return {};
  return {member->get_array().data(), member->get_array().size()};
}

}  // namespace muir::json_members
