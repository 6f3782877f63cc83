#pragma once

#include <optional>

#include "server/registry/stored_schema.h"

// The members `metadata` and `ruleSet` of a schema.  Each is the text of a JSON object, or empty.
namespace muir::server {

// Returns an empty text if there is no such property.
std::string metadata_property(const std::string& metadata, std::string_view name);

// Returns whether a request with the metadata and rules of `wanted` finds `stored`.  What it leaves out is ignored.
bool finds_metadata_of(const StoredSchema& wanted, const StoredSchema& stored);

bool has_metadata_settings(const boost::json::object& config);

// Takes what `schema` lacks from `latest`, which may be null, and applies the defaults and overrides of `config`.
// The property confluent:version is removed.  Returns whether there was one.
bool complete_metadata(StoredSchema& schema, const StoredSchema* latest, const boost::json::object& config);

void set_version_property(StoredSchema& schema);

// Returns the names in the property confluent:reserved.
std::vector<std::string> reserved_fields_of(const StoredSchema& schema);

// Returns a name that two rules of one list have.
std::optional<std::string> repeated_rule_name(const StoredSchema& schema);

}  // namespace muir::server
