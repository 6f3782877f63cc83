#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "server/client/schemas/payload_schema.h"

namespace muir::server {

// One type of an Avro schema.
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

  Kind kind = Kind::null;
  std::vector<std::string> names;      // The fields or the symbols.
  std::vector<const AvroType*> parts;  // The types of the fields, the branches, or the type of the elements.
  std::size_t size = 0;                // For `fixed`.

  // The logical types:
  bool is_date = false;
  std::int64_t ticks_per_second = 0;  // Zero unless it is a timestamp.
  std::int64_t scale = -1;            // Negative unless it is a decimal.
};

// A schema of Apache Avro, for its binary encoding.  A union is decoded as the value of its branch.
class AvroSchema final : public PayloadSchema {
 public:
  // Parses one text, which may use the names of earlier ones.  The last text describes the payload.
  ClientResult<> add(std::string_view text);

  std::string_view format() const override { return "avro"; }
  ClientResult<std::string> to_json(ByteView payload) const override;

 private:
  using Parsed = ClientResult<const AvroType*>;

  Parsed parse(const boost::json::value* schema, std::string_view space);
  Parsed parse_named(const boost::json::value& schema, AvroType& type, std::string_view space);
  Parsed add_part(AvroType& type, const boost::json::value* schema, std::string_view space);
  Parsed find(std::string_view name, std::string_view space) const;

  std::deque<AvroType> types_;
  std::map<std::string, const AvroType*, std::less<>> named_;
  const AvroType* root_ = nullptr;
};

}  // namespace muir::server
