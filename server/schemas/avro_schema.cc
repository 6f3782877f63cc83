#include "server/schemas/avro_schema.h"

#include <algorithm>

#include "server/schemas/json_text.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

// In the order of AvroType::Kind.
constexpr std::string_view kAvroKinds[] = {"null",   "boolean", "int",  "long",  "float", "double", "bytes",
                                           "string", "record",  "enum", "fixed", "array", "map",    "union"};

// As the specification demands, a logical type that does not fit its type is ignored.
void read_logical_type(AvroType& type) {
  using enum AvroType::Logical;
  using Kind = AvroType::Kind;
  const std::string_view name = json_members::text(*type.source, "logicalType");
  if (type.kind == Kind::int32 || type.kind == Kind::int64) {
    if (name == "date") type.logical = date;
    if (name.ends_with("-millis")) type.ticks_per_second = 1'000;
    if (name.ends_with("-micros")) type.ticks_per_second = 1'000'000;
    if (name.ends_with("-nanos")) type.ticks_per_second = 1'000'000'000;
    if (type.ticks_per_second == 1) return;
    if (name.starts_with("time-")) type.logical = time;
    if (name.starts_with("timestamp-")) type.logical = timestamp;
    if (name.starts_with("local-timestamp-")) type.logical = local_timestamp;
  } else if (type.kind == Kind::bytes || type.kind == Kind::fixed) {
    const auto* const scale = json_members::find(*type.source, "scale");
    const auto digits = scale == nullptr ? 0 : json_integer(*scale, 0, INT64_MAX);
    type.scale = static_cast<std::int64_t>(digits.value_or(0));
    if (name == "decimal" && digits) type.logical = decimal;
    if (name == "big-decimal" && type.kind == Kind::bytes) type.logical = big_decimal;
    if (name == "uuid" && type.size == 16) type.logical = uuid;
    if (name == "duration" && type.size == 12) type.logical = duration;
  }
}

std::string avro_full_name(std::string_view name, std::string_view space) {
  if (name.size() + space.size() > kSchemaNameBytesMax) reject_schema("the name of a type is too long");
  if (name.starts_with('.')) return std::string(name.substr(1));
  return space.empty() || name.find('.') != std::string_view::npos ? std::string(name)
                                                                   : fmt::format("{}.{}", space, name);
}

std::span<const boost::json::value> required_list(const AvroType& type, std::string_view key) {
  const auto* const list = json_members::find(*type.source, key);
  if (list == nullptr || !list->is_array()) reject_schema("{} needs an array of {}", type.name, key);
  return json_members::list(*type.source, key);
}

}  // namespace

std::string_view AvroType::kind_name() const { return kAvroKinds[static_cast<int>(kind)]; }

std::string_view AvroType::space() const {
  const std::size_t dot = name.rfind('.');
  return std::string_view(name).substr(0, dot == std::string::npos ? 0 : dot);
}

AvroSchema::AvroSchema(std::span<const SchemaText> texts) {
  for (const SchemaText& one : texts) {
    for (AvroType& type : types_) type.is_of_reference = true;
    flaw_.clear();
    root_ = &parse(&documents_.emplace_back(read_json_text(one.text, {}, true)), "", {});
  }
  StepBudget budget = StepBudget::for_payload(texts.back().text.size());
  for (const AvroType& type : types_) {
    for (const AvroField& member : type.fields)
      if (!type.is_of_reference && flaw_.empty() && member.default_value != nullptr &&
          !has_valid_default(member, budget))
        note_flaw(flaw_, "the default of the field {}.{} does not fit its type {}", type.name, member.name,
                  member.type->label());
  }
}

const AvroType& AvroSchema::parse(const boost::json::value* schema, std::string_view space, const FieldPath& path) {
  using Kind = AvroType::Kind;
  if (schema == nullptr) path.reject("a type is missing");
  if (types_.size() >= kTypesMax) reject_schema("it has more than {} types", kTypesMax);
  if (schema->is_array()) {
    AvroType& type = types_.emplace_back(AvroType{Kind::choice, schema});
    parse_union(type, space, path);
    return type;
  }
  const auto* const name = schema->is_string() ? schema : json_members::find(*schema, "type");
  if (name == nullptr || !name->is_string()) {
    note_flaw(flaw_, "{}", path.describe("the member \"type\" of a type must be a name"));
    return parse(name, space, path);
  }
  const std::string_view word = name->get_string();
  const auto kind = static_cast<Kind>(std::ranges::find(kAvroKinds, word == "error" ? "record" : word) - kAvroKinds);
  if (kind > (schema->is_string() ? Kind::string : Kind::map)) {
    auto found = named_.find(avro_full_name(word, space));
    if (found == named_.end()) found = named_.find(word);
    if (found == named_.end()) path.reject("the type {} is not defined", word);
    return *found->second;
  }
  AvroType& type = types_.emplace_back(AvroType{kind, schema});
  if (type.is_named()) parse_name(type, space);
  if (kind == Kind::record) parse_fields(type, path);
  if (kind == Kind::enumeration) parse_symbols(type);
  if (kind == Kind::fixed) {
    const auto size = json_members::integer<std::uint32_t>(*schema, "size");
    if (!size) reject_schema("{} needs a size", type.name);
    type.size = *size;
  }
  if (kind >= Kind::array)
    type.parts.push_back(&parse(json_members::find(*schema, kind == Kind::array ? "items" : "values"), space, path));
  read_logical_type(type);
  return type;
}

void AvroSchema::parse_union(AvroType& type, std::string_view space, const FieldPath& path) {
  for (const auto& branch : type.source->get_array()) {
    const AvroType& part = parse(&branch, space, path);
    if (!type.indexes.emplace(part.label(), type.parts.size()).second || part.kind == AvroType::Kind::choice)
      note_flaw(flaw_, "{}a union cannot have another {}", path.describe(""), part.label());
    type.parts.push_back(&part);
  }
}

// Java also accepts letters outside of ASCII.
void AvroSchema::check_name(std::string_view name) {
  std::string plain(name);
  std::ranges::replace_if(plain, [](char c) { return static_cast<unsigned char>(c) >= 0x80; }, 'x');
  if (name.size() > kSchemaNameBytesMax) reject_schema("a name has more than {} bytes", kSchemaNameBytesMax);
  if (!is_identifier(plain)) note_flaw(flaw_, "\"{}\" is not a valid name", name);
}

void AvroSchema::parse_name(AvroType& type, std::string_view space) {
  if (const auto* own = json_members::find(*type.source, "namespace"); own != nullptr && own->is_string())
    space = own->get_string();
  type.name = avro_full_name(json_members::text(*type.source, "name"), space);
  check_name(type.short_name());
  const AvroType* const earlier = std::exchange(named_[type.name], &type);
  const bool is_primitive =
      std::ranges::find(kAvroKinds, type.name) - kAvroKinds <= static_cast<int>(AvroType::Kind::string);
  if (is_primitive || (earlier != nullptr && !earlier->is_of_reference))
    note_flaw(flaw_, "the type {} is defined twice", type.name);
  const auto aliases = json_members::list(*type.source, "aliases");
  if (aliases.size() > kSchemaReferencesMax)
    reject_schema("{} has more than {} aliases", type.name, kSchemaReferencesMax);
  for (const auto& alias : aliases) {
    if (!alias.is_string()) reject_schema("an alias of {} is not a string", type.name);
    type.aliases.push_back(avro_full_name(alias.get_string(), type.space()));
  }
}

void AvroSchema::parse_symbols(AvroType& type) {
  for (const auto& symbol : required_list(type, "symbols")) {
    if (!symbol.is_string()) reject_schema("a symbol of {} is not a string", type.name);
    const std::string_view name = symbol.get_string();
    check_name(name);
    if (!type.indexes.emplace(name, type.symbols.size()).second)
      note_flaw(flaw_, "{} has the symbol {} twice", type.name, name);
    type.symbols.push_back(name);
  }
  if (const auto name = json_members::text(*type.source, "default"); !name.empty() && !type.indexes.contains(name))
    note_flaw(flaw_, "the default of {} is none of its symbols", type.name);
}

void AvroSchema::parse_fields(AvroType& type, const FieldPath& path) {
  for (const auto& member : required_list(type, "fields")) {
    const std::string_view name = json_members::text(member, "name");
    check_name(name);
    if (!type.indexes.emplace(name, type.fields.size()).second)
      note_flaw(flaw_, "{} has the field {} twice", type.name, name);
    if (!std::ranges::all_of(json_members::list(member, "aliases"), &boost::json::value::is_string))
      reject_schema("an alias of {} is not a string", name);
    const AvroType& part = parse(json_members::find(member, "type"), type.space(), path / name);
    type.fields.push_back({name, &part, json_members::find(member, "default"), &member});
  }
}

}  // namespace muir::server
