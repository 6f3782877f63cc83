#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "server/client/connection/client_error.h"
#include "wire/base/bytes.h"

namespace muir::server {

inline constexpr std::size_t kSchemaBytesMax = 1 << 20;    // A schema and its references together.
inline constexpr std::size_t kSchemaNameBytesMax = 256;    // The full name of a type.
inline constexpr int kSchemaDepthMax = 100;                // The nesting in a schema, and in a payload.
inline constexpr std::size_t kDecodedBytesMax = 16 << 20;  // The JSON of one key or value.

// A parsed schema of a registry.  Immutable.
class PayloadSchema {
 public:
  virtual ~PayloadSchema() = default;

  virtual std::string_view format() const = 0;  // "avro", "protobuf" or "json-schema".

  // Returns the JSON text of the bytes that follow the schema id.  Fails if they do not fit the schema or the limits.
  virtual ClientResult<std::string> to_json(ByteView payload) const = 0;
};

// `type` is AVRO, PROTOBUF or JSON.  The last of `texts` is the schema.  The others are its references, each after
// the ones that it uses.
ClientResult<std::shared_ptr<const PayloadSchema>> parse_payload_schema(std::string_view type,
                                                                        std::span<const std::string> texts);

}  // namespace muir::server
