#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "wire/record/record.h"

namespace muir::server {

class SchemaRegistry;

// The readable form of a key or a value.  All members are empty for null, and for bytes in no known format.
struct DecodedField {
  std::string json;         // UTF-8, on one line.  Empty unless it is decoded.
  std::string_view format;  // "avro", "protobuf", "json-schema", "internal" or a choice.  Static.
  std::string schema_id;    // The registry's number or GUID.
  std::string error;        // The reason if the bytes seem to have a known format, and are not decoded.

  bool is_decoded() const { return !json.empty(); }
};

// Turns the keys and values of one topic into JSON: Kafka's internal records, and the records of Confluent's
// serializers, whose schema id is in a prefix or in a header.  Calls may block as SchemaRegistry::find() does.
class RecordDecoder {
 public:
  // Numbers are big-endian, as Kafka's serializers write them.  A UUID has 16 bytes.
  enum class Choice : std::uint8_t { automatic, none, integer, real, uuid };
  static constexpr std::string_view kChoices[] = {"auto", "none", "integer", "float", "uuid"};

  // Without a registry, `automatic` decodes only internal topics.
  RecordDecoder(std::string_view topic, std::shared_ptr<SchemaRegistry> registry, Choice of_key = {},
                Choice of_value = {});

  DecodedField key(const wire::RecordView& record) const;
  DecodedField value(const wire::RecordView& record) const;

 private:
  DecodedField by_registry(const wire::RecordView& record, bool is_key) const;

  std::string internal_topic_;  // Empty for other topics.
  std::string prefix_;          // The part of the name that may be the prefix of a tenant.
  std::shared_ptr<SchemaRegistry> registry_;
  Choice of_key_, of_value_;
};

}  // namespace muir::server
