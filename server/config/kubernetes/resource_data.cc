#include "server/config/kubernetes/resource_data.h"

#include <vector>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <fnmatch.h>
#include <re2/re2.h>

#include "wire/codec/base64.h"
#include "wire/codec/utf8.h"

namespace muir::server::kubernetes {

std::string_view name_of(ResourceKind kind) {
  if (kind == ResourceKind::node) return "Node";
  return kind == ResourceKind::secret ? "Secret" : "ConfigMap";
}

DataResult parse_resource(ResourceKind kind, std::string_view json) {
  Error error;
  const boost::json::value root = boost::json::parse(json, error);
  const boost::json::value* const named = root.find_pointer("/kind", error);
  if (named == nullptr || !named->is_string() || std::string_view(named->get_string()) != name_of(kind))
    return fmt::format("the response is not a {} in JSON", name_of(kind));
  ResourceData data;
  const boost::json::value* const entries =
      root.find_pointer(kind == ResourceKind::node ? "/metadata/labels" : "/data", error);
  if (entries == nullptr || entries->is_null()) return data;
  if (!entries->is_object()) return std::string("its data is not an object");
  for (const auto& entry : entries->get_object()) {
    if (!entry.value().is_string()) return std::string("one of its values is not a string");
    std::string& value = data[std::string(entry.key())];
    value = std::string_view(entry.value().get_string());
    if (kind != ResourceKind::secret) continue;
    const auto decoded = wire::from_base64(value);
    if (!decoded) return std::string("one of its values is not base64");
    value = wire::replace_invalid_utf8(as_text(*decoded));
  }
  return data;
}

// Java and fnmatch() agree about these patterns.  They differ in `{a,b}` and `[^a]`.
bool is_key_pattern(const std::string& pattern) {
  static const re2::RE2 kPattern(R"((?:[^\[{\\\x00]|\\[^\x00]|\[!?[-._a-zA-Z0-9]+\])*)");
  return re2::RE2::FullMatch(pattern, kPattern);
}

std::string join_matching(const ResourceData& data, const std::string& pattern, std::string_view separator) {
  std::vector<std::string_view> values;
  for (const auto& [key, value] : data)
    if (::fnmatch(pattern.c_str(), key.c_str(), 0) == 0) values.emplace_back(value);
  return fmt::format("{}", fmt::join(values, separator));
}

}  // namespace muir::server::kubernetes
