#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "wire/base/result.h"

namespace muir::server::kubernetes {

enum class ResourceKind : std::uint8_t { secret, config_map, node };

// The values of a Secret or a ConfigMap, or the labels of a Node, by their keys.  Never log them.
using ResourceData = std::map<std::string, std::string>;
using DataResult = BasicResult<ResourceData, std::string>;

std::string_view name_of(ResourceKind kind);

// Returns the values in a response of the API server, those of a Secret decoded.  An error quotes nothing of `json`.
DataResult parse_resource(ResourceKind kind, std::string_view json);

// Returns whether `pattern` is a key, or a complete pattern with `*`, `?` and `[...]`.
bool is_key_pattern(const std::string& pattern);

// Joins the values of the keys that match `pattern`, in the order of the keys.  Returns "" if none does.
std::string join_matching(const ResourceData& data, const std::string& pattern, std::string_view separator);

}  // namespace muir::server::kubernetes
