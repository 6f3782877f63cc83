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
  std::string_view format;  // "avro", "protobuf", "json-schema" or "internal".  Static.
  std::string schema_id;    // The registry's number or GUID.
  std::string error;        // The reason if the bytes seem to have a known format, and are not decoded.

  bool is_decoded() const { return !json.empty(); }
};

// Turns the keys and values of one topic into JSON: Kafka's internal records, and the records of Confluent's
// serializers, whose schema id is in a prefix or in a header.  Calls may block as SchemaRegistry::find() does.
class RecordDecoder {
 public:
  // Without a registry it decodes only internal topics.
  RecordDecoder(std::string_view topic, std::shared_ptr<SchemaRegistry> registry);

  DecodedField key(const wire::RecordView& record) const;
  DecodedField value(const wire::RecordView& record) const;

 private:
  DecodedField by_registry(ByteView bytes, const wire::RecordHeaders& headers, std::string_view id_header) const;

  std::string internal_topic_;  // Empty for other topics.
  std::shared_ptr<SchemaRegistry> registry_;
};

}  // namespace muir::server
