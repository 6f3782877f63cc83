#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "wire/base/bytes.h"
#include "wire/base/result.h"

namespace muir::server {

inline constexpr std::size_t kSchemaBytesMax = 1 << 20;    // A schema and its references together.
inline constexpr std::size_t kSchemaReferencesMax = 100;   // With the indirect ones.
inline constexpr std::size_t kSchemaNameBytesMax = 256;    // The full name of a type.
inline constexpr int kSchemaDepthMax = 100;                // The nesting in a schema, and in a payload.
inline constexpr std::size_t kDecodedBytesMax = 16 << 20;  // The JSON of one key or value.

// Why a schema or a payload cannot be used.  The recursive functions of this folder throw it, and those of this header
// return it.
struct SchemaError {
  std::string message;
};

template <class T = void>
using SchemaResult = BasicResult<T, SchemaError>;

// The text of a schema, and the name under which other schemas refer to it.
struct SchemaText {
  std::string name;
  std::string text;
};

class Comparison;

// A parsed schema in Avro, Protobuf or JSON Schema.  A payload is the bytes that follow the schema id.  Immutable.
class PayloadSchema {
 public:
  enum class Form {
    stored,      // Without comments and optional spaces.
    normalized,  // Also in a fixed order, and with full names.
    serialized,  // For Protobuf, a FileDescriptorProto in base64.  Otherwise the stored form.
    resolved,    // Normalized.  For Avro, also with the types of its references.
  };

  virtual ~PayloadSchema() = default;

  virtual std::string_view format() const = 0;  // "avro", "protobuf" or "json-schema".
  virtual std::string text(Form form) const = 0;

  // Returns the full name of the payload's type, for the strategies of subject names.  May be empty.
  virtual std::string_view record_name(ByteView payload) const = 0;

  // Returns whether its top level has a field or a property of this name.
  virtual bool has_field(std::string_view name) const = 0;

  // Returns about how much memory it uses in addition to what the size of its texts implies.
  virtual std::size_t extra_bytes() const { return 0; }

  // Returns the first rule of its format that it breaks, or an empty text.  Such a schema works, but is not registered.
  const std::string& flaw() const { return flaw_; }

  // Names the rules that check() cannot apply.
  const std::vector<std::string>& warnings() const { return warnings_; }

  // These fail if the value does not fit the schema or the limits.  `message` names a Protobuf message; empty: the
  // first.
  SchemaResult<> check(ByteView payload) const;
  SchemaResult<std::string> to_json(ByteView payload) const;
  SchemaResult<std::string> from_json(std::string_view json, std::string_view message = {}) const;

  // Adds to `comparison` why this schema cannot read what `writer` has written.
  void compare_with(const PayloadSchema& writer, Comparison& comparison) const;

 protected:
  std::string flaw_;
  std::vector<std::string> warnings_;

 private:
  virtual void validate(ByteView payload) const = 0;
  virtual std::string decode(ByteView payload) const = 0;
  virtual std::string encode(std::string_view json, std::string_view message) const = 0;
  virtual void compare(const PayloadSchema& writer, Comparison& comparison) const = 0;  // It has the same format.
};
using PayloadSchemaPtr = std::shared_ptr<const PayloadSchema>;

// `type` is AVRO, PROTOBUF or JSON.  The last of `texts` is the schema.  The others are its references, each after
// the ones that it uses.
SchemaResult<PayloadSchemaPtr> parse_payload_schema(std::string_view type, std::span<const SchemaText> texts);

}  // namespace muir::server
