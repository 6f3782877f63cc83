#include <algorithm>

#include "server/schemas/avro_schema.h"
#include "server/schemas/json_text.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

// Prints a schema as Apache Avro's Java library does, because registries compare that text.
class AvroPrinter {
 public:
  AvroPrinter(bool normalizes, bool resolves) : normalizes_(normalizes), resolves_(resolves) {}

  boost::json::value print(const AvroType& type, std::string_view space) {
    using Kind = AvroType::Kind;
    if (type.kind == Kind::choice) {
      boost::json::array branches;
      for (const AvroType* const part : type.parts) branches.push_back(print(*part, space));
      return branches;
    }
    // The types of references may form a chain of any length.
    const bool stays_outside = type.is_of_reference && (!resolves_ || depth_ > kSchemaDepthMax);
    if (type.is_named() && (stays_outside || !printed_.insert(&type).second))
      return boost::json::value(relative_name(type.name, space));
    boost::json::object out;
    out["type"] = type.is_named() ? json_members::text(*type.source, "type") : type.kind_name();
    ++depth_;
    if (type.is_named()) add_definition(type, space, out);
    if (!type.parts.empty()) out[type.kind == Kind::array ? "items" : "values"] = print(*type.parts.front(), space);
    --depth_;
    add_properties(*type.source,
                   {"doc", "fields", "items", "name", "namespace", "size", "symbols", "values", "aliases"}, out);
    std::vector<std::string> aliases;
    aliases.reserve(type.aliases.size());
    for (const std::string& alias : type.aliases)
      aliases.push_back(alias.find('.') == std::string::npos && !type.space().empty()
                            ? '.' + alias
                            : relative_name(alias, type.space()));
    add_aliases(std::move(aliases), out);
    if (out.size() == 1) return out["type"];
    return out;
  }

 private:
  static std::string relative_name(const std::string& name, std::string_view space) {
    constexpr std::string_view kWords[] = {"null",   "boolean", "int",  "long",  "float", "double", "bytes",
                                           "string", "record",  "enum", "fixed", "array", "map"};
    if (name.rfind('.') != space.size() || !name.starts_with(space)) return name;
    const std::string last = name.substr(space.size() + 1);
    return std::ranges::count(kWords, last) == 0 ? last : name;
  }

  static void copy_text(const boost::json::value& source, std::string_view key, boost::json::object& out) {
    if (const auto* const found = json_members::find(source, key); found != nullptr && found->is_string())
      out[key] = *found;
  }

  void add_definition(const AvroType& type, std::string_view space, boost::json::object& out) {
    out["name"] = type.short_name();
    if (type.space() != space) out["namespace"] = type.space();
    copy_text(*type.source, "doc", out);
    if (type.kind == AvroType::Kind::fixed) {
      out["size"] = type.size;
    } else if (type.kind == AvroType::Kind::enumeration) {
      out["symbols"] = type.source->at("symbols");
      copy_text(*type.source, "default", out);
    } else {
      boost::json::array& fields = out["fields"].emplace_array();
      for (const AvroField& member : type.fields) fields.push_back(print_field(member, type.space()));
    }
  }

  boost::json::object print_field(const AvroField& member, std::string_view space) {
    boost::json::object out;
    out["name"] = member.name;
    out["type"] = print(*member.type, space);
    copy_text(*member.source, "doc", out);
    if (member.default_value != nullptr) out["default"] = ordered(*member.default_value);
    if (json_members::text(*member.source, "order") != "ascending") copy_text(*member.source, "order", out);
    std::vector<std::string> aliases;
    for (const auto& alias : json_members::list(*member.source, "aliases")) aliases.emplace_back(alias.get_string());
    add_aliases(std::move(aliases), out);
    add_properties(*member.source, {"doc", "order", "aliases"}, out);
    return out;
  }

  void add_aliases(std::vector<std::string> aliases, boost::json::object& out) const {
    if (normalizes_) std::ranges::sort(aliases);
    if (!aliases.empty()) out["aliases"] = boost::json::array(aliases.begin(), aliases.end());
  }

  void add_properties(const boost::json::value& source, std::initializer_list<std::string_view> reserved,
                      boost::json::object& out) const {
    if (!source.is_object()) return;
    boost::json::value properties = boost::json::object();
    for (const auto& member : source.get_object())
      if (!out.contains(member.key()) && std::ranges::count(reserved, std::string_view(member.key())) == 0)
        properties.get_object().insert(member);
    properties = ordered(properties);
    for (const auto& member : properties.get_object()) out.insert(member);
  }

  boost::json::value ordered(const boost::json::value& value) const {
    return normalizes_ ? read_json_text(print_json(value, JsonOrder::sorted)) : value;
  }

  const bool normalizes_, resolves_;
  int depth_ = 0;
  std::set<const AvroType*> printed_;
};

}  // namespace

std::string AvroSchema::text(Form form) const {
  return print_json(
      AvroPrinter(form == Form::normalized || form == Form::resolved, form == Form::resolved).print(*root_, ""));
}

}  // namespace muir::server
