#pragma once

#include "server/client/schemas/schema_registry.h"

namespace muir::server {

// Turns JSON into keys or values as Confluent's serializers write them.
class RecordEncoder {
 public:
  // `schema` is an id, a subject, or "latest" for TOPIC-PART.  A subject stands for its latest version.  Blocks.
  static operations::OperationResult<RecordEncoder> open(SchemaRegistry& registry, const std::string& schema,
                                                         std::string_view topic, std::string_view part);

  // `message` names a Protobuf message; empty: the first.
  ClientResult<std::string> encode(std::string_view json, std::string_view message = {}) const;

 private:
  std::int32_t id_ = 0;
  PayloadSchemaPtr schema_;
};

}  // namespace muir::server
