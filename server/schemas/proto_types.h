#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>

#include "server/schemas/proto_wire.h"
#include "server/schemas/walk.h"

namespace muir::server {

struct ProtoType;

inline constexpr std::int32_t kProtoNumberMax = (1 << 29) - 1;

struct ProtoOption {
  std::string name;  // Such as java_package, or (confluent.field_meta).tags.
  std::string text;  // The value in Protobuf's text format.
};

struct ProtoOptions {
  std::string_view find(std::string_view name) const;

  std::vector<ProtoOption> list;
  std::string encoded;  // From a descriptor, until the extensions are known.
};

// A field of a message, a constant of an enum, or the request or response of a method.
struct ProtoField {
  // The numbers are those of FieldDescriptorProto.  `unknown` is a type from a file that the registry lacks.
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
  enum class Label { none, optional, required, repeated };  // A stream is repeated.

  static Kind kind_of(std::string_view scalar);  // Returns `unknown` for the name of another type.
  std::string_view scalar_name() const;          // Empty for the other kinds.
  bool is_repeated() const { return label == Label::repeated; }
  bool is_message() const { return kind == Kind::message || kind == Kind::group; }
  bool is_map() const;
  WireType wire_type() const;

  std::string name;
  std::int32_t number = 0;
  Kind kind = Kind::unknown;
  Label label = Label::none;
  int oneof = -1;
  std::string type_name;  // For a message or an enum, as the file spells it.
  std::string extendee;
  ProtoOptions options;  // Also `default` and `json_name`.

  // ProtoTypes::resolve() sets these:
  const ProtoType* type = nullptr;
  const ProtoType* extended = nullptr;
  std::string key;           // Its name in JSON: that of an extension is the full one in brackets.
  bool has_presence = true;  // If not, an absent field has the value zero.
  bool is_required = false;
  bool is_delimited = false;  // It is encoded as a group.
  bool needs_utf8 = false;
};

// A file, or a block in it.
struct ProtoType {
  enum class Role { file, message, enumeration, oneof, service, method };
  using Range = std::pair<std::int32_t, std::int32_t>;  // With both ends.

  std::vector<const ProtoType*> children_of(Role wanted) const;

  Role role = Role::file;
  const ProtoType* parent = nullptr;
  std::string short_name;  // That of a file is its package.
  bool is_inline = false;  // The text defines it by a map or a group.
  std::vector<ProtoField> fields, extensions;
  std::vector<const ProtoType*> children;  // In the order of the file.
  std::vector<Range> reserved, extension_ranges;
  std::set<std::string> reserved_names;
  ProtoOptions options;

  // Only for a file:
  std::string path;
  std::string syntax = "proto2";                      // Or the year of an edition.
  std::vector<std::pair<std::string, bool>> imports;  // And whether they are public.

  // ProtoTypes::resolve() sets these:
  std::string name;  // The full one.
  const ProtoType* file = nullptr;
  std::vector<const ProtoType*> messages;
  std::map<std::int64_t, const ProtoField*> by_number;
  std::map<std::string_view, const ProtoField*> by_name;
  std::size_t required_count = 0;
  bool is_map_entry = false;
};

// Owns the types of a file and of its imports.  Its functions throw.
class ProtoTypes {
 public:
  static constexpr std::size_t kTypesAndFieldsMax = 20'000;

  // Look-ups also find the types of `base`, which may be null.
  explicit ProtoTypes(const ProtoTypes* base) : base_(base) {}
  ProtoTypes(const ProtoTypes&) = delete;

  ProtoType& add(ProtoType* parent, ProtoType::Role role, std::string_view name);
  void count_element();

  // Completes the names, and finds the type of each field.  Call it once, after the last file.
  void resolve();

  // These return null if there is none.  A name is relative to `scope` unless it begins with a dot.
  const ProtoType* find(std::string_view name, std::string_view scope = {}) const;
  const ProtoType* find_file(std::string_view path) const;
  const ProtoField* find_extension(const ProtoType& extended, std::string_view name, std::string_view scope) const;
  const ProtoField* find_field(const ProtoType& message, std::int64_t number) const;  // Also an extension.

  std::deque<ProtoType>& all() { return types_; }  // Each is after its parent.

 private:
  void resolve(const ProtoType& owner, ProtoField& member) const;
  bool is_scope(const std::string& name) const;

  const ProtoTypes* const base_;
  std::size_t count_ = 0;
  std::deque<ProtoType> types_;
  std::map<std::string_view, const ProtoType*> named_, files_;
  std::map<std::string_view, const ProtoField*> extensions_;  // By key.
  std::map<std::pair<std::string_view, std::int64_t>, const ProtoField*> extension_numbers_;
};

// Returns the files that serializers import without a reference.
const ProtoTypes& built_in_proto_types();

// Turns my_field into myField, or into MyField.
std::string camel_case(std::string_view name, bool begins_with_capital = false);

}  // namespace muir::server
