#include <algorithm>

#include "server/schemas/proto_file.h"
#include "server/schemas/proto_lexer.h"
#include "server/schemas/proto_options.h"

namespace muir::server {

namespace {

// The numbers of fields in the descriptor of a block.  Zero: it has none.
struct DescriptorLayout {
  std::uint32_t options = 0, fields = 0, extensions = 0, extension_ranges = 0, reserved = 0, reserved_names = 0;
  std::uint32_t children[6] = {};  // By role.
};

// In the order of ProtoType::Role.
constexpr DescriptorLayout kDescriptorLayouts[] = {
    {.options = 8, .extensions = 7, .children = {0, 4, 5, 0, 6}},
    {.options = 7,
     .fields = 2,
     .extensions = 6,
     .extension_ranges = 5,
     .reserved = 9,
     .reserved_names = 10,
     .children = {0, 3, 4, 8}},
    {.options = 3, .fields = 2, .reserved = 4, .reserved_names = 5},
    {.options = 2},
    {.options = 3, .children = {0, 0, 0, 0, 0, 2}},
    {.options = 4},
};

enum FileNumber : std::uint8_t {
  kName = 1,
  kPackage = 2,
  kImport = 3,
  kPublicImport = 10,
  kSyntax = 12,
  kEdition = 14
};
enum FieldNumber : std::uint8_t {
  kExtendee = 2,
  kNumber,
  kLabel,
  kType,
  kTypeName,
  kDefault,
  kFieldOptions,
  kOneof,
  kJsonName,
  kProto3Optional = 17
};
enum OtherNumber : std::uint8_t {
  kConstantNumber = 2,
  kConstantOptions = 3,
  kMethodTypes = 2,
  kMethodStreams = 5,
  kMapEntry = 7
};
constexpr int kEditionBase = 1023;  // The year minus its number.

// The ranges of messages exclude their end, and those of enums do not.
int range_excess(const ProtoType& type) { return type.role == ProtoType::Role::enumeration ? 0 : 1; }

class DescriptorReader {
 public:
  explicit DescriptorReader(ProtoTypes& types) : types_(types) {}

  ProtoType& read_file(const ProtoWire& in) {
    ProtoType& file = types_.add(nullptr, Role::file, checked_name(in.last(kPackage)));
    if (in.last(kSyntax).bytes == "proto3") file.syntax = "proto3";
    if (in.last(kSyntax).bytes == "editions") file.syntax = std::to_string(in.last(kEdition).bits + kEditionBase);
    is_proto2_ = file.syntax == "proto2";
    for (const ProtoValue& path : in.all(kImport)) {
      types_.count_element();
      file.imports.emplace_back(path.bytes, false);
    }
    for (const ProtoValue& index : in.all(kPublicImport))
      if (index.bits < file.imports.size()) file.imports[index.bits].second = true;
    read_body(in, file);
    return file;
  }

 private:
  using Role = ProtoType::Role;

  // Names are printed as they are.
  static std::string checked_name(const ProtoValue& value) {
    std::string plain(value.bytes);
    std::erase(plain, '.');
    if (!value.bytes.empty() && !is_identifier(plain)) reject_schema("\"{}\" is not a valid name", value.bytes);
    return std::string(value.bytes);
  }

  void read_body(const ProtoWire& in, ProtoType& type) {
    const DescriptorLayout& layout = kDescriptorLayouts[static_cast<int>(type.role)];
    type.options.encoded = in.last(layout.options).bytes;
    if (type.role == Role::message && ProtoWire(in.last(layout.options)).last(kMapEntry).bits != 0)
      type.options.list.push_back({"map_entry", "true"});
    const std::size_t oneofs = in.all(layout.children[static_cast<int>(Role::oneof)]).size();
    for (const ProtoValue& one : in.all(layout.fields)) type.fields.push_back(read_field(ProtoWire(one), type, oneofs));
    for (const ProtoValue& one : in.all(layout.extensions))
      type.extensions.push_back(read_field(ProtoWire(one), type, 0));
    for (const auto& [number, ranges] :
         {std::pair(layout.reserved, &type.reserved), std::pair(layout.extension_ranges, &type.extension_ranges)}) {
      for (const ProtoValue& one : in.all(number)) {
        types_.count_element();
        const ProtoWire range(one);
        ranges->emplace_back(range.last(1).bits, range.last(2).bits - static_cast<unsigned>(range_excess(type)));
      }
    }
    for (const ProtoValue& one : in.all(layout.reserved_names)) type.reserved_names.emplace(one.bytes);
    for (std::uint32_t side = 0; type.role == Role::method && side < 2; ++side)
      type.fields.push_back(
          {.label = in.last(kMethodStreams + side).bits != 0 ? ProtoField::Label::repeated : ProtoField::Label::none,
           .type_name = checked_name(in.last(kMethodTypes + side))});
    for (std::size_t role = 0; role < std::size(layout.children); ++role) {
      for (const ProtoValue& one : in.all(layout.children[role])) {
        const ProtoWire child(one);
        read_body(child, types_.add(&type, static_cast<Role>(role), checked_name(child.last(kName))));
      }
    }
  }

  ProtoField read_field(const ProtoWire& in, const ProtoType& owner, std::size_t oneofs) {
    using Kind = ProtoField::Kind;
    types_.count_element();
    const bool is_constant = owner.role == Role::enumeration;
    ProtoField member{checked_name(in.last(kName))};
    member.number = static_cast<std::int32_t>((is_constant ? in.last(kConstantNumber) : in.last(kNumber)).bits);
    member.options.encoded = (is_constant ? in.last(kConstantOptions) : in.last(kFieldOptions)).bytes;
    if (is_constant) return member;
    if (in.last(kType).bits > static_cast<unsigned>(Kind::sint64) || in.last(kLabel).bits > 3)
      reject_schema("the field {} has an unknown type or label", member.name);
    member.kind = static_cast<Kind>(in.last(kType).bits);
    member.type_name = checked_name(in.last(kTypeName));
    member.extendee = checked_name(in.last(kExtendee));
    const bool is_optional = in.last(kProto3Optional).bits != 0;
    if (!is_optional && !in.all(kOneof).empty() && in.last(kOneof).bits < oneofs)
      member.oneof = static_cast<int>(in.last(kOneof).bits);
    if (in.last(kLabel).bits > 1)
      member.label = static_cast<ProtoField::Label>(in.last(kLabel).bits);
    else if (is_optional || (is_proto2_ && member.oneof < 0))
      member.label = ProtoField::Label::optional;
    if (const ProtoValue given = in.last(kDefault); given.number != 0) {
      const std::string text = member.kind == Kind::string  ? proto_literal(given.bytes)
                               : member.kind == Kind::bytes ? fmt::format("\"{}\"", given.bytes)
                                                            : std::string(given.bytes);
      member.options.list.push_back({"default", ProtoLexer(text).option_value()});
    }
    if (!in.last(kJsonName).bytes.empty())
      member.options.list.push_back({"json_name", proto_literal(in.last(kJsonName).bytes)});
    return member;
  }

  ProtoTypes& types_;
  bool is_proto2_ = false;
};

class DescriptorWriter {
 public:
  explicit DescriptorWriter(const ProtoTypes& types) : types_(types) {}

  std::string write(const ProtoType& type) const {
    const DescriptorLayout& layout = kDescriptorLayouts[static_cast<int>(type.role)];
    std::string out;
    add_proto_field(out, kName, type.role == Role::file ? "default" : type.short_name);
    if (type.role == Role::file) add_file(out, type);
    add_options(out, layout.options, type.options, type, false);
    for (const ProtoType* const child : type.children)
      add_proto_field(out, layout.children[static_cast<int>(child->role)], write(*child));
    for (std::uint32_t side = 0; type.role == Role::method && side < 2; ++side) {
      add_proto_field(out, kMethodTypes + side, full_name(type.fields[side].type, type.fields[side].type_name));
      if (type.fields[side].is_repeated()) add_proto_field(out, kMethodStreams + side, 1);
    }
    if (type.role != Role::method) add_fields(out, type, layout);
    for (const auto& [number, ranges] :
         {std::pair(layout.reserved, &type.reserved), std::pair(layout.extension_ranges, &type.extension_ranges)}) {
      for (const auto& [first, last] : *ranges) {
        std::string range;
        add_proto_field(range, 1, first);
        add_proto_field(range, 2, std::int64_t{last} + range_excess(type));
        add_proto_field(out, number, range);
      }
    }
    for (const std::string& name : type.reserved_names) add_proto_field(out, layout.reserved_names, name);
    return out;
  }

 private:
  using Role = ProtoType::Role;

  static std::string full_name(const ProtoType* type, const std::string& spelled) {
    return type == nullptr ? spelled : '.' + type->name;
  }

  static bool is_proto3_optional(const ProtoField& member, const ProtoType& owner) {
    return owner.file->syntax == "proto3" && member.label == ProtoField::Label::optional;
  }

  static void add_file(std::string& out, const ProtoType& file) {
    if (!file.name.empty()) add_proto_field(out, kPackage, file.name);
    for (std::int64_t index = 0; const auto& [path, is_public] : file.imports) {
      add_proto_field(out, kImport, path);
      if (is_public) add_proto_field(out, kPublicImport, index);
      ++index;
    }
    if (file.syntax != "proto2") add_proto_field(out, kSyntax, file.syntax == "proto3" ? "proto3" : "editions");
    if (!file.syntax.starts_with("proto")) add_proto_field(out, kEdition, std::stoi(file.syntax) - kEditionBase);
  }

  void add_options(std::string& out, std::int64_t number, const ProtoOptions& options, const ProtoType& owner,
                   bool is_of_field) const {
    std::string encoded;
    for (const ProtoOption& option : options.list) {
      try {
        encoded += encode_proto_option(option, owner, is_of_field, types_);
      } catch (const SchemaError&) {
        continue;  // The schema does not define this option.
      }
    }
    if (!encoded.empty()) add_proto_field(out, number, encoded);
  }

  // In proto3, each optional field has a oneof of its own, after the real ones.
  void add_fields(std::string& out, const ProtoType& type, const DescriptorLayout& layout) const {
    auto oneofs = std::ranges::count(type.children, Role::oneof, &ProtoType::role);
    for (const ProtoField& member : type.fields) {
      std::string encoded = write_field(member, type);
      if (is_proto3_optional(member, type)) {
        std::string name = (member.name.starts_with('_') ? "" : "_") + member.name, oneof;
        while (type.by_name.contains(name)) name.insert(0, 1, 'X');
        add_proto_field(oneof, kName, name);
        add_proto_field(out, layout.children[static_cast<int>(Role::oneof)], oneof);
        add_proto_field(encoded, kOneof, oneofs++);
      }
      add_proto_field(out, layout.fields, encoded);
    }
    for (const ProtoField& member : type.extensions) add_proto_field(out, layout.extensions, write_field(member, type));
  }

  std::string write_field(const ProtoField& member, const ProtoType& owner) const {
    std::string out;
    add_proto_field(out, kName, member.name);
    if (owner.role == Role::enumeration) {
      add_proto_field(out, kConstantNumber, member.number);
      add_options(out, kConstantOptions, member.options, owner, true);
      return out;
    }
    if (!member.extendee.empty()) add_proto_field(out, kExtendee, full_name(member.extended, member.extendee));
    add_proto_field(out, kNumber, member.number);
    add_proto_field(out, kLabel, std::max(1, static_cast<int>(member.label)));
    if (member.kind != ProtoField::Kind::unknown) add_proto_field(out, kType, static_cast<int>(member.kind));
    if (member.scalar_name().empty()) add_proto_field(out, kTypeName, full_name(member.type, member.type_name));
    const auto content = [](std::string_view text) {
      return text.starts_with('"') ? ProtoLexer(text).string() : std::string(text);
    };
    if (const std::string_view text = member.options.find("default"); !text.empty()) {
      const std::string escaped = proto_literal(content(text), false);
      add_proto_field(out, kDefault,
                      member.kind == ProtoField::Kind::bytes ? escaped.substr(1, escaped.size() - 2) : content(text));
    }
    add_options(out, kFieldOptions, member.options, owner, true);
    if (member.oneof >= 0) add_proto_field(out, kOneof, member.oneof);
    const std::string_view json_name = member.options.find("json_name");
    add_proto_field(out, kJsonName, json_name.empty() ? camel_case(member.name) : content(json_name));
    if (is_proto3_optional(member, owner)) add_proto_field(out, kProto3Optional, 1);
    return out;
  }

  const ProtoTypes& types_;
};

}  // namespace

ProtoType& read_proto_descriptor(std::string_view bytes, ProtoTypes& types) {
  return DescriptorReader(types).read_file(ProtoWire(ProtoValue{.bytes = bytes}));
}

std::string write_proto_descriptor(const ProtoType& file, const ProtoTypes& types) {
  return DescriptorWriter(types).write(file);
}

}  // namespace muir::server
