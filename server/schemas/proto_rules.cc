#include <algorithm>

#include "server/schemas/proto_file.h"
#include "server/schemas/proto_options.h"

namespace muir::server {

namespace {

// Throws at the first broken rule.  Custom options are not checked, because Kafka Connect uses them without their
// imports.
class ProtoRules {
 public:
  ProtoRules(const ProtoType& file, const ProtoTypes& types) : syntax_(file.syntax), types_(types), visible_{&file} {
    std::set<std::string_view> paths;
    if (file.options.find("features.field_presence") == "LEGACY_REQUIRED")
      reject_schema("only a field can be LEGACY_REQUIRED");
    for (const auto& [path, is_public] : file.imports) {
      if (!paths.insert(path).second) reject_schema("{} is imported twice", path);
      if (!add_visible(path) && !path.starts_with("google/"))
        reject_schema("the import {} needs a reference of this name", path);
    }
  }

  void check(const ProtoType& type) {
    const FieldPath path{.name = type.name};
    check_options(type.options, type, false, path);
    if (type.role == Role::method) {
      for (const ProtoField& side : type.fields) {
        check_type(side, path);
        if (!side.is_message()) path.reject("{} is not a message", side.type_name);
      }
      return;
    }
    check_names(type, path);
    check_numbers(type, path);
    if (type.role == Role::enumeration && type.fields.empty()) path.reject("an enum needs a constant");
    if (type.role == Role::enumeration && syntax_ == "proto3" && type.fields.front().number != 0)
      path.reject("the first constant must be 0 in proto3");
    if (syntax_ == "proto3" && !type.extension_ranges.empty()) path.reject("proto3 has no ranges of extensions");
    std::set<int> oneofs{-1};
    for (const auto* const members : {&type.fields, &type.extensions}) {
      for (const ProtoField& member : *members) {
        check_options(member.options, type, true, path / member.name);
        if (type.role != Role::enumeration) check_field(member, type, path / member.name);
        oneofs.insert(member.oneof);
      }
    }
    if (oneofs.size() <= type.children_of(Role::oneof).size()) path.reject("a oneof needs a field");
    for (const ProtoType* const child : type.children) check(*child);
  }

 private:
  using Role = ProtoType::Role;
  using Kind = ProtoField::Kind;
  using Label = ProtoField::Label;

  bool add_visible(std::string_view path) {
    const ProtoType* const file = types_.find_file(path);
    if (file == nullptr || !visible_.insert(file).second) return file != nullptr;
    for (const auto& [inner, is_public] : file->imports)
      if (is_public) add_visible(inner);
    return true;
  }

  // The constants of an enum are in the scope around it.
  void check_names(const ProtoType& type, const FieldPath& path) const {
    std::set<std::string_view> names;
    std::set<std::string> json_names;
    const auto add = [&](const std::string& name) {
      if (!names.insert(name).second) path.reject("{} is defined twice", name);
    };
    for (const ProtoField& member : type.extensions) add(member.name);
    for (const ProtoField& member : type.fields) {
      add(member.name);
      if (type.reserved_names.contains(member.name)) path.reject("the name {} is reserved", member.name);
      if (type.role == Role::message && syntax_ != "proto2" && !json_names.insert(camel_case(member.name)).second)
        path.reject("{} has the JSON name of another field", member.name);
    }
    for (const ProtoType* const child : type.children) {
      add(child->short_name);
      if (child->role == Role::enumeration)
        for (const ProtoField& constant : child->fields) add(constant.name);
    }
  }

  static void check_numbers(const ProtoType& type, const FieldPath& path) {
    std::vector<ProtoType::Range> ranges = type.reserved;
    ranges.insert(ranges.end(), type.extension_ranges.begin(), type.extension_ranges.end());
    const bool has_aliases = type.options.find("allow_alias") == "true";
    if (has_aliases && type.by_number.size() == type.fields.size()) path.reject("it has allow_alias, and no aliases");
    for (const ProtoField& member : type.fields)
      if (!has_aliases || type.by_number.at(member.number) == &member)
        ranges.emplace_back(member.number, member.number);
    std::ranges::sort(ranges);
    for (std::int64_t used = INT64_MIN; const auto& [first, last] : ranges) {
      if (first <= used) path.reject("the number {} is used twice, or is reserved", first);
      if (last < first || (type.role == Role::message && first < 1))
        path.reject("the number {} is out of range", first);
      used = last;
    }
  }

  void check_type(const ProtoField& member, const FieldPath& path) const {
    if (member.kind == Kind::unknown) path.reject("the type {} is not defined", member.type_name);
    if (member.type != nullptr && !visible_.contains(member.type->file))
      path.reject("the type {} needs the import of {}", member.type_name, member.type->file->path);
  }

  void check_field(const ProtoField& member, const ProtoType& owner, const FieldPath& path) {
    check_type(member, path);
    if (member.number < 1 || member.number > kProtoNumberMax || member.number / 1000 == 19)
      path.reject("the number {} is out of range", member.number);
    if (member.oneof >= 0 && member.label != Label::none) path.reject("a field of a oneof has no label, and is no map");
    if (syntax_ == "proto2" && member.label == Label::none && member.oneof < 0 && !owner.is_map_entry)
      path.reject("proto2 needs optional, required or repeated. Is the line syntax = \"proto3\" missing?");
    if (syntax_ != "proto2" && (member.label == Label::required || member.kind == Kind::group))
      path.reject("only proto2 has groups and required fields");
    if (!syntax_.starts_with("proto") && member.label == Label::optional)
      path.reject("an edition has no label optional");
    if (member.kind == Kind::group && (member.type_name[0] < 'A' || member.type_name[0] > 'Z'))
      path.reject("the name of a group begins with a capital");
    if (member.options.find("packed") == "true" &&
        (!member.is_repeated() || member.is_message() || member.wire_type() == WireType::length_delimited))
      path.reject("only repeated numbers can be packed");
    if (member.is_message() && member.type->is_map_entry) {
      const ProtoField& key = member.type->fields[0];
      if (!member.is_map() || member.type->parent != &owner)
        path.reject("the entry of a map is not a type for other fields");
      if (key.scalar_name().empty() || key.kind <= Kind::float32 || key.kind == Kind::bytes)
        path.reject("the key of a map is an integer, a bool or a string");
    }
    if (!member.extendee.empty()) check_extension(member, path);
    if (const std::string_view name = member.options.find("json_name"); !name.empty() && !name.starts_with('"'))
      path.reject("json_name is a string");
    const std::string_view given = member.options.find("default");
    if (given.empty()) return;
    if (syntax_ == "proto3" || member.is_repeated() || member.is_message())
      path.reject("this field cannot have a default");
    try {
      check_proto_constant(member, given, types_);
    } catch (const SchemaError&) {
      path.reject("the default does not fit the type");
    }
  }

  void check_extension(const ProtoField& member, const FieldPath& path) {
    if (member.extended == nullptr || !visible_.contains(member.extended->file))
      path.reject("the type {} is not defined", member.extendee);
    budget_.spend(member.extended->extension_ranges.size());
    const auto has_number = [&](ProtoType::Range range) {
      return range.first <= member.number && member.number <= range.second;
    };
    if (std::ranges::none_of(member.extended->extension_ranges, has_number) ||
        types_.find_field(*member.extended, member.number) != &member)
      path.reject("{} has no free extension {}", member.extendee, member.number);
    if (member.is_required || member.is_map()) path.reject("an extension is neither required nor a map");
  }

  void check_options(const ProtoOptions& options, const ProtoType& owner, bool is_of_field,
                     const FieldPath& path) const {
    for (const ProtoOption& option : options.list) {
      try {
        if (option.name.find('(') == std::string::npos && option.name != "php_generic_services")
          encode_proto_option(option, owner, is_of_field, types_);
      } catch (const SchemaError&) {
        path.reject("the option {} is unknown here, or has a wrong value", option.name);
      }
    }
  }

  const std::string& syntax_;
  const ProtoTypes& types_;
  std::set<const ProtoType*> visible_;
  StepBudget budget_{1'000'000};
};

}  // namespace

std::string find_proto_flaw(const ProtoType& file, const ProtoTypes& types) {
  try {
    ProtoRules(file, types).check(file);
    return "";
  } catch (const SchemaError& error) {
    return error.message;
  }
}

}  // namespace muir::server
