#pragma once

#include <boost/json/value.hpp>

#include "server/schemas/proto_types.h"

namespace muir::server {

// A Protobuf file.  A payload begins with the indexes that select one of its messages.  The JSON follows Protobuf's
// mapping, with the field names of the file and with the zero values of proto3.  An unknown field has its number as its
// name.
class ProtoSchema final : public PayloadSchema {
 public:
  explicit ProtoSchema(std::span<const SchemaText> texts);  // Throws.

  std::string_view format() const override { return "protobuf"; }
  std::string text(Form form) const override;
  std::string_view record_name(ByteView payload) const override;
  bool has_field(std::string_view name) const override;

 private:
  void validate(ByteView payload) const override;
  std::string decode(ByteView payload) const override;
  std::string encode(std::string_view json, std::string_view message) const override;
  void compare(const PayloadSchema& writer, Comparison& comparison) const override;

  // Removes the indexes from `payload`.  Returns null if the file has no such message.
  const ProtoType* find_message(ByteView& payload) const;
  const ProtoType& take_message(ByteView& payload) const;  // Throws instead.

  ProtoTypes types_{&built_in_proto_types()};
  const ProtoType* file_ = nullptr;
};

// Returns whether the JSON of this message is not the object of its fields.
bool has_special_json(const ProtoType& type);

// Returns the text of an integer or a boolean.
std::string proto_integer_text(ProtoField::Kind kind, std::uint64_t bits);

// These append one value with its tag.
void add_proto_scalar(std::string& out, const ProtoField& member, const boost::json::value& value,
                      const FieldPath& path);
void add_proto_message(std::string& out, const ProtoField& member, std::string_view content);

}  // namespace muir::server
