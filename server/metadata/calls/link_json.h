#pragma once

#include <string>
#include <type_traits>
#include <utility>

#include <boost/describe.hpp>
#include <boost/json/value.hpp>
#include <boost/mp11/algorithm.hpp>

#include "server/metadata/calls/link_error.h"
#include "wire/base/uuid.h"

// The JSON form of the messages of links.  It covers numbers, strings, Uuid, optionals, vectors, sets, maps by string,
// and the structs and enums of Boost.Describe.  Unknown fields are ignored, and missing ones keep their default.
namespace muir::server {

template <class T>
using LinkFields = boost::describe::describe_members<T, boost::describe::mod_public>;

template <class T>
boost::json::value to_link_json(const T& value) {
  if constexpr (std::is_same_v<T, boost::json::value>) {
    return value;
  } else if constexpr (std::is_arithmetic_v<T> || std::is_same_v<T, std::string>) {
    return boost::json::value(value);
  } else if constexpr (std::is_same_v<T, Uuid>) {
    return to_link_json(value.to_string());
  } else if constexpr (std::is_enum_v<T>) {
    return boost::json::value(boost::describe::enum_to_string(value, ""));
  } else if constexpr (requires { value.has_value(); }) {
    return value ? to_link_json(*value) : boost::json::value();
  } else if constexpr (requires { typename T::mapped_type; }) {
    boost::json::object object;
    for (const auto& [key, one] : value) object[key] = to_link_json(one);
    return object;
  } else if constexpr (requires { value.begin(); }) {
    boost::json::array array;
    for (const auto& one : value) array.push_back(to_link_json(one));
    return array;
  } else {
    boost::json::object object;
    boost::mp11::mp_for_each<LinkFields<T>>([&](auto one) { object[one.name] = to_link_json(value.*one.pointer); });
    return object;
  }
}

template <class T>
bool read_link_text(const std::string& text, T& out) {
  if constexpr (std::is_enum_v<T>) {
    return boost::describe::enum_from_string(text.c_str(), out);
  } else if constexpr (std::is_same_v<T, Uuid>) {
    const auto id = Uuid::parse(text);
    if (id) out = *id;
    return id.has_value();
  } else {
    out = text;
    return true;
  }
}

// Returns false if a value has another type or is out of range.
template <class T>
bool read_link_json(const boost::json::value& json, T& out) {
  bool is_valid = true;
  if constexpr (std::is_same_v<T, boost::json::value>) {
    out = json;
  } else if constexpr (std::is_same_v<T, bool>) {
    is_valid = json.is_bool();
    out = is_valid && json.get_bool();
  } else if constexpr (std::is_arithmetic_v<T>) {
    Error error;
    out = json.to_number<T>(error);
    is_valid = !error;
  } else if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, Uuid> || std::is_enum_v<T>) {
    is_valid = json.is_string() && read_link_text(std::string(json.get_string()), out);
  } else if constexpr (requires { out.has_value(); }) {
    out.reset();
    if (!json.is_null()) is_valid = read_link_json(json, out.emplace());
  } else if constexpr (requires { typename T::mapped_type; }) {
    if (!json.is_object()) return false;
    for (const auto& one : json.get_object()) is_valid &= read_link_json(one.value(), out[std::string(one.key())]);
  } else if constexpr (requires { out.begin(); }) {
    if (!json.is_array()) return false;
    for (const auto& one : json.get_array()) {
      typename T::value_type element{};
      if (!read_link_json(one, element)) return false;
      out.insert(out.end(), std::move(element));
    }
  } else {
    if (!json.is_object()) return false;
    boost::mp11::mp_for_each<LinkFields<T>>([&](auto one) {
      const boost::json::value* const found = json.get_object().if_contains(one.name);
      if (found != nullptr) is_valid &= read_link_json(*found, out.*one.pointer);
    });
  }
  return is_valid;
}

template <class T>
LinkResult<T> from_link_json(const boost::json::value& json) {
  T value{};
  if (!read_link_json(json, value)) return LinkError{"A message of the link has a field of the wrong type.", true};
  return value;
}

}  // namespace muir::server
