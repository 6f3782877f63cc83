#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>

#include <boost/json/value.hpp>

#include "server/schemas/walk.h"

namespace muir::server {

struct AvroType;

struct AvroField {
  std::string_view name;
  const AvroType* type = nullptr;
  const boost::json::value* default_value = nullptr;
  const boost::json::value* source = nullptr;
};

// One type of an Avro schema.  It views the JSON of its schema.
struct AvroType {
  enum class Kind {
    null,
    boolean,
    int32,
    int64,
    float32,
    float64,
    bytes,
    string,
    record,
    enumeration,
    fixed,
    array,
    map,
    choice
  };
  enum class Logical { none, date, time, timestamp, local_timestamp, decimal, big_decimal, uuid, duration };

  bool is_named() const { return kind >= Kind::record && kind <= Kind::fixed; }
  std::string_view kind_name() const;
  std::string_view label() const { return is_named() ? name : kind_name(); }  // It is unique in a union.
  std::string_view short_name() const { return std::string_view(name).substr(name.rfind('.') + 1); }
  std::string_view space() const;

  Kind kind = Kind::null;
  const boost::json::value* source = nullptr;
  bool is_of_reference = false;
  std::string name;                  // The full one.
  std::vector<std::string> aliases;  // Full names.
  std::vector<AvroField> fields;
  std::vector<std::string_view> symbols;
  std::map<std::string_view, std::size_t> indexes;  // By the name of a field, a symbol or a branch.
  std::vector<const AvroType*> parts;               // The branches, or the type of the elements.
  std::size_t size = 0;                             // For `fixed`.

  Logical logical = Logical::none;
  std::int64_t ticks_per_second = 1;
  std::int64_t scale = 0;
};

// A schema of Apache Avro, for its binary encoding.  In JSON, a union is the value of its branch, bytes are base64, and
// logical types are text.
class AvroSchema final : public PayloadSchema {
 public:
  static constexpr std::size_t kTypesMax = 50'000;

  explicit AvroSchema(std::span<const SchemaText> texts);  // Throws.

  std::string_view format() const override { return "avro"; }
  std::string text(Form form) const override;
  std::string_view record_name(ByteView payload) const override;
  bool has_field(std::string_view name) const override {
    return root_->kind == AvroType::Kind::record && root_->indexes.contains(name);
  }

 private:
  void validate(ByteView payload) const override;
  std::string decode(ByteView payload) const override;
  std::string encode(std::string_view json, std::string_view message) const override;
  void compare(const PayloadSchema& writer, Comparison& comparison) const override;

  const AvroType& parse(const boost::json::value* schema, std::string_view space, const FieldPath& path);
  void parse_union(AvroType& type, std::string_view space, const FieldPath& path);
  void parse_name(AvroType& type, std::string_view space);
  void parse_symbols(AvroType& type);
  void parse_fields(AvroType& type, const FieldPath& path);
  void check_name(std::string_view name);

  std::deque<boost::json::value> documents_;
  std::deque<AvroType> types_;
  std::map<std::string_view, const AvroType*> named_;
  const AvroType* root_ = nullptr;
};

// Returns whether the default of a field is a value of its type.
bool has_valid_default(const AvroField& member, StepBudget& budget);

}  // namespace muir::server
