#include "server/client/schemas/avro_schema.h"

#include <algorithm>

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "server/client/schemas/avro_payload.h"
#include "wire/codec/json_members.h"

namespace muir::server {
namespace {

// In the order of AvroType::Kind.
constexpr std::string_view kAvroKinds[] = {"null",   "boolean", "int",  "long",  "float", "double", "bytes",
                                           "string", "record",  "enum", "fixed", "array", "map"};

void read_logical_type(const boost::json::value& schema, AvroType& type) {
  const std::string_view name = json_members::text(schema, "logicalType");
  type.is_date = name == "date";
  if (name == "decimal") type.scale = json_members::integer(schema, "scale").value_or(0);
  if (name == "timestamp-millis") type.ticks_per_second = 1'000;
  if (name == "timestamp-micros") type.ticks_per_second = 1'000'000;
  if (name == "timestamp-nanos") type.ticks_per_second = 1'000'000'000;
}

std::string avro_full_name(std::string_view name, std::string_view space) {
  return space.empty() || name.find('.') != std::string_view::npos ? std::string(name)
                                                                   : fmt::format("{}.{}", space, name);
}

}  // namespace

ClientResult<> AvroSchema::add(std::string_view text) {
  boost::json::parse_options options;
  options.max_depth = kSchemaDepthMax;  // This also limits the recursion of parse().
  options.allow_comments = true;
  boost::system::error_code error;
  const boost::json::value schema = boost::json::parse(text, error, {}, options);
  if (error) return client_error("failed to read its JSON: " + error.message());
  const Parsed root = parse(&schema, "");
  if (!root) return root.error();
  root_ = *root;
  return {};
}

ClientResult<std::string> AvroSchema::to_json(ByteView payload) const { return avro_to_json(*root_, payload); }

AvroSchema::Parsed AvroSchema::parse(const boost::json::value* schema, std::string_view space) {
  using Kind = AvroType::Kind;
  if (schema == nullptr) return client_error("a type is missing");
  if (schema->is_array()) {
    AvroType& type = types_.emplace_back(AvroType{.kind = Kind::choice});
    for (const auto& branch : schema->get_array())
      if (Parsed added = add_part(type, &branch, space); !added) return added;
    return &type;
  }
  const auto* const name = schema->is_string() ? schema : json_members::find(*schema, "type");
  if (name == nullptr || !name->is_string()) return parse(name, space);
  const std::string_view word = name->get_string();
  const auto* const known = std::ranges::find(kAvroKinds, word == "error" ? "record" : word);
  const auto kind = static_cast<Kind>(known - kAvroKinds);
  if (known == std::end(kAvroKinds) || (schema->is_string() && kind > Kind::string)) return find(word, space);
  AvroType& type = types_.emplace_back(AvroType{.kind = kind});
  read_logical_type(*schema, type);
  if (kind <= Kind::string) return &type;
  if (kind <= Kind::fixed) return parse_named(*schema, type, space);
  return add_part(type, json_members::find(*schema, kind == Kind::array ? "items" : "values"), space);
}

AvroSchema::Parsed AvroSchema::parse_named(const boost::json::value& schema, AvroType& type, std::string_view space) {
  if (const auto* own = json_members::find(schema, "namespace"); own != nullptr && own->is_string())
    space = own->get_string();
  const std::string name = avro_full_name(json_members::text(schema, "name"), space);
  if (name.size() > kSchemaNameBytesMax) return client_error("the name of a type is too long");
  named_[name] = &type;
  type.size = static_cast<std::size_t>(json_members::integer(schema, "size").value_or(0));
  if (type.kind != AvroType::Kind::record) {
    for (const auto& symbol : json_members::list(schema, "symbols")) {
      if (!symbol.is_string()) return client_error(fmt::format("a symbol of {} is not a string", name));
      type.names.emplace_back(symbol.get_string());
    }
    return &type;
  }
  const std::size_t dot = name.rfind('.');
  const std::string inner_space = name.substr(0, dot == std::string::npos ? 0 : dot);
  for (const auto& member : json_members::list(schema, "fields")) {
    type.names.emplace_back(json_members::text(member, "name"));
    if (Parsed added = add_part(type, json_members::find(member, "type"), inner_space); !added) return added;
  }
  return &type;
}

AvroSchema::Parsed AvroSchema::add_part(AvroType& type, const boost::json::value* schema, std::string_view space) {
  Parsed part = parse(schema, space);
  if (!part) return part;
  type.parts.push_back(*part);
  return &type;
}

AvroSchema::Parsed AvroSchema::find(std::string_view name, std::string_view space) const {
  auto found = named_.find(avro_full_name(name, space));
  if (found == named_.end()) found = named_.find(name);
  if (found != named_.end()) return found->second;
  return client_error(fmt::format("the type {} is not defined", name.substr(0, kSchemaNameBytesMax)));
}

}  // namespace muir::server
