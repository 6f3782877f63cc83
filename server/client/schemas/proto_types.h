#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "server/client/schemas/payload_schema.h"

namespace muir::server {

struct ProtoType;

// One field of a Protobuf message.
struct ProtoField {
  // The numbers are those of FieldDescriptorProto.Type.  `unknown` is a type from a file that the registry lacks.
  enum class Kind {
    unknown,
    float64,
    float32,
    int64,
    uint64,
    int32,
    fixed64,
    fixed32,
    boolean,
    string,
    group,
    message,
    bytes,
    uint32,
    enumeration,
    sfixed32,
    sfixed64,
    sint32,
    sint64
  };

  std::string name;
  Kind kind = Kind::unknown;
  std::string type_name;            // For a message or an enum, as the file spells it.
  const ProtoType* type = nullptr;  // Set by ProtoTypes::resolve().
  bool is_repeated = false;
  bool has_presence = true;  // If not, an absent field has the value zero.
};

// A message, an enum, or the top level of a file.
struct ProtoType {
  std::string name;  // Full after ProtoTypes::resolve().  A file has the name of its package.
  const ProtoType* parent = nullptr;
  bool is_enum = false;
  bool is_map_entry = false;
  std::map<std::uint32_t, ProtoField> fields;
  std::map<std::int32_t, std::string> symbols;
  std::vector<const ProtoType*> messages;  // The nested ones, in the order of the file.
};

// Owns the types of a file and of its imports.
class ProtoTypes {
 public:
  static constexpr std::size_t kTypesAndFieldsMax = 20'000;

  ProtoType& add_file() { return types_.emplace_back(); }
  ProtoType& add_enum(ProtoType& parent);
  ProtoType& add_message(ProtoType& parent);

  bool is_full() const { return types_.size() > kTypesAndFieldsMax; }

  // Completes the names, and finds the type of each field.  Call it once, after the last file.
  ClientResult<> resolve();

 private:
  std::deque<ProtoType> types_;  // Each is after its parent.
};

}  // namespace muir::server
