#include "server/schemas/json_locations.h"

#include <algorithm>
#include <charconv>

#include "server/schemas/json_schema.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

constexpr std::size_t kUriBytesMax = 1000;

// RFC 3986, section 5.2, without fragments.  The names of references are often not valid URIs, so any character is
// accepted.
std::string resolve_uri(std::string_view base, std::string_view reference) {
  constexpr auto kNone = std::string_view::npos;
  if (reference.empty()) return std::string(base);
  std::string uri(reference);
  if (reference.find(':') >= reference.find('/')) {
    const std::size_t host = base.find("//");
    const std::size_t path = host == kNone ? base.find(':') + 1 : std::min(base.find('/', host + 2), base.size());
    const std::size_t folder = base.find('/', path) == kNone ? path : base.rfind('/');
    uri = reference.starts_with('/') ? fmt::format("{}{}", base.substr(0, path), reference)
                                     : fmt::format("{}/{}", base.substr(0, folder), reference);
  }
  if (uri.size() > kUriBytesMax) reject_schema("a URI has more than {} bytes", kUriBytesMax);
  for (std::size_t at = uri.find("/./"); at != kNone; at = uri.find("/./")) uri.erase(at, 2);
  for (std::size_t at = uri.find("/../"); at != kNone; at = uri.find("/../")) {
    const std::size_t parent = at == 0 ? 0 : std::min(at, uri.rfind('/', at - 1));
    uri.erase(parent, at + 3 - parent);
  }
  return uri;
}

// Returns the text before the #, and the decoded fragment.
std::pair<std::string_view, std::string> split_fragment(std::string_view uri) {
  const std::size_t mark = std::min(uri.find('#'), uri.size());
  std::string fragment;
  for (std::size_t at = mark + 1; at < uri.size(); ++at) {
    auto byte = static_cast<unsigned char>(uri[at]);
    if (byte == '%' && at + 2 < uri.size() &&
        std::from_chars(&uri[at + 1], &uri[at + 2] + 1, byte, 16).ec == std::errc())
      at += 2;
    fragment += static_cast<char>(byte);
  }
  return {uri.substr(0, mark), fragment};
}

}  // namespace

void JsonLocations::add_document(std::string_view name, const boost::json::value& document) {
  const std::string& base = uris_.emplace_back(resolve_uri("schema:/", split_fragment(name).first));
  targets_[std::string(name)] = targets_[base] = &document;
  scan(document, &base);
}

void JsonLocations::scan(const boost::json::value& schema, const std::string* base) {
  constexpr std::string_view kValues[] = {"const", "default", "enum", "examples"};
  constexpr std::string_view kMaps[] = {
      "$defs", "definitions", "dependencies", "dependentSchemas", "patternProperties", "properties"};
  if (schema.is_array())
    for (const auto& element : schema.get_array()) scan(element, base);
  if (!schema.is_object()) return;
  if (uris_.size() + targets_.size() > JsonSchema::kRulesMax) reject_schema("it has too many ids");
  const auto [id, fragment] =
      split_fragment(json_members::text(schema, schema.get_object().contains("$id") ? "$id" : "id"));
  if (!id.empty()) {
    base = &uris_.emplace_back(resolve_uri(*base, id));
    targets_[*base] = &schema;
  }
  for (const std::string_view anchor : {std::string_view(fragment), json_members::text(schema, "$anchor"),
                                        json_members::text(schema, "$dynamicAnchor")})
    if (!anchor.empty()) targets_[fmt::format("{}#{}", *base, anchor)] = &schema;
  for (const auto& member : schema.get_object()) {
    const std::string_view key = member.key();
    if (key.starts_with('$')) bases_[&schema] = base;
    if (member.value().is_object() && std::ranges::count(kMaps, key) > 0) {
      for (const auto& named : member.value().get_object()) scan(named.value(), base);
    } else if (std::ranges::count(kValues, key) == 0) {
      scan(member.value(), base);
    }
  }
}

const boost::json::value* JsonLocations::find(const boost::json::value& from, std::string_view reference) const {
  const auto base = bases_.find(&from);
  if (base == bases_.end()) return nullptr;
  const auto [document, fragment] = split_fragment(reference);
  const bool is_anchor = !fragment.empty() && !fragment.starts_with('/');
  auto found = targets_.find(resolve_uri(*base->second, document) + (is_anchor ? '#' + fragment : ""));
  if (found == targets_.end() && !is_anchor) found = targets_.find(document);
  if (found == targets_.end()) return nullptr;
  Error error;
  return is_anchor ? found->second : found->second->find_pointer(fragment, error);
}

}  // namespace muir::server
