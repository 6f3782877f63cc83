#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include <boost/json/value.hpp>

// Reads members of JSON from a registry.  A member that is absent or has another type gives an empty result.
namespace muir::server::json_members {

inline const boost::json::value* find(const boost::json::value& object, std::string_view name) {
  return object.is_object() ? object.get_object().if_contains(name) : nullptr;
}

inline std::string_view text(const boost::json::value& object, std::string_view name) {
  const auto* member = find(object, name);
  return member != nullptr && member->is_string() ? std::string_view(member->get_string()) : std::string_view();
}

inline std::int64_t integer(const boost::json::value& object, std::string_view name) {
  const auto* member = find(object, name);
  return member != nullptr && member->is_int64() ? member->get_int64() : 0;
}

inline std::span<const boost::json::value> list(const boost::json::value& object, std::string_view name) {
  const auto* member = find(object, name);
  if (member == nullptr || !member->is_array()) return {};
  return {member->get_array().data(), member->get_array().size()};
}

}  // namespace muir::server::json_members
