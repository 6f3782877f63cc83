#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "server/schemas/subject_name.h"

namespace muir::server {

struct SchemaReference {
  bool operator==(const SchemaReference&) const = default;

  std::string name;
  std::string subject;
  std::int32_t version = 0;
};

// One version of a subject, or a schema in a request.
struct StoredSchema {
  // Ignores members of the wrong type.  A number may be in a string.
  static StoredSchema from_json(const boost::json::object& object);

  boost::json::object to_response() const;
  boost::json::object to_record() const;

  bool has_content_of(const StoredSchema& other) const {
    return text == other.text && type == other.type && references == other.references;
  }
  std::string compute_guid() const;
  std::size_t memory_bytes() const;

  std::string subject;
  std::int32_t version = 0;
  std::int32_t id = 0;
  std::string guid;
  std::string type = "AVRO";
  std::string text;
  std::vector<SchemaReference> references;
  std::string metadata, rule_set, other_members;  // JSON objects, or empty.
  bool is_deleted = false;
};
using StoredSchemaPtr = std::shared_ptr<const StoredSchema>;

// Returns 32 bytes that identify a text.
std::string text_digest(std::string_view text);

}  // namespace muir::server
