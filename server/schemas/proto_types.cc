#include "server/schemas/proto_types.h"

#include <algorithm>
#include <cctype>

namespace muir::server {

namespace {

// In the order of ProtoField::Kind.
constexpr std::string_view kProtoScalars[] = {"",        "double",   "float",    "int64",  "uint64", "int32", "fixed64",
                                              "fixed32", "bool",     "string",   "",       "",       "bytes", "uint32",
                                              "",        "sfixed32", "sfixed64", "sint32", "sint64"};

std::string scoped_name(std::string_view scope, std::string_view name) {
  return scope.empty() ? std::string(name) : fmt::format("{}.{}", scope, name);
}

std::string_view outer_scope(std::string_view scope) {
  const std::size_t dot = scope.rfind('.');
  return scope.substr(0, dot == std::string_view::npos ? 0 : dot);
}

}  // namespace

std::string camel_case(std::string_view name, bool begins_with_capital) {
  std::string out;
  for (const char c : name) {
    if (c != '_') out += begins_with_capital ? static_cast<char>(std::toupper(static_cast<unsigned char>(c))) : c;
    begins_with_capital = c == '_';
  }
  return out;
}

std::string_view ProtoOptions::find(std::string_view name) const {
  const auto found = std::ranges::find(list, name, &ProtoOption::name);
  return found == list.end() ? std::string_view() : found->text;
}

ProtoField::Kind ProtoField::kind_of(std::string_view scalar) {
  const auto* const found = std::ranges::find(kProtoScalars, scalar);
  return found == std::end(kProtoScalars) ? Kind::unknown : static_cast<Kind>(found - kProtoScalars);
}

std::string_view ProtoField::scalar_name() const { return kProtoScalars[static_cast<int>(kind)]; }

bool ProtoField::is_map() const { return is_repeated() && kind == Kind::message && type->is_map_entry; }

WireType ProtoField::wire_type() const {
  using enum Kind;
  if (is_delimited) return WireType::group_start;
  if (kind == float64 || kind == fixed64 || kind == sfixed64) return WireType::fixed64;
  if (kind == float32 || kind == fixed32 || kind == sfixed32) return WireType::fixed32;
  return kind == string || kind == bytes || kind == message || kind == unknown ? WireType::length_delimited
                                                                               : WireType::varint;
}

std::vector<const ProtoType*> ProtoType::children_of(Role wanted) const {
  std::vector<const ProtoType*> found = children;
  std::erase_if(found, [wanted](const ProtoType* child) { return child->role != wanted; });
  return found;
}

void ProtoTypes::count_element() {
  if (++count_ > kTypesAndFieldsMax) reject_schema("it has more than {} types and fields", kTypesAndFieldsMax);
}

ProtoType& ProtoTypes::add(ProtoType* parent, ProtoType::Role role, std::string_view name) {
  count_element();
  int depth = 0;
  for (const ProtoType* at = parent; at != nullptr; at = at->parent)
    if (++depth > kSchemaDepthMax) reject_schema("it is nested too deeply");
  ProtoType& type = types_.emplace_back(ProtoType{role, parent, std::string(name)});
  if (parent != nullptr) parent->children.push_back(&type);
  return type;
}

void ProtoTypes::resolve() {
  using Role = ProtoType::Role;
  for (ProtoType& type : types_) {
    type.name = scoped_name(type.parent == nullptr ? "" : type.parent->name, type.short_name);
    if (type.name.size() > kSchemaNameBytesMax) reject_schema("the name of a type is too long");
    type.file = type.parent == nullptr ? &type : type.parent->file;
    type.messages = type.children_of(Role::message);
    type.is_map_entry = type.options.find("map_entry") == "true" && type.fields.size() == 2 &&
                        type.fields[0].number == 1 && type.fields[1].number == 2;
    if (type.role == Role::file) files_[type.path] = &type;
    if (type.role == Role::message || type.role == Role::enumeration) named_[type.name] = &type;
  }
  for (ProtoType& type : types_) {
    for (ProtoField& member : type.fields) {
      resolve(type, member);
      type.by_number.emplace(member.number, &member);
      type.by_name.emplace(member.name, &member);
      type.required_count += member.is_required ? 1 : 0;
    }
    for (ProtoField& member : type.extensions) {
      resolve(type, member);
      member.key = '[' + scoped_name(type.name, member.name) + ']';
      member.extended = find(member.extendee, type.name);
      if (member.extended != nullptr)
        extension_numbers_[{member.extended->name, member.number}] = extensions_[member.key] = &member;
    }
  }
}

void ProtoTypes::resolve(const ProtoType& owner, ProtoField& member) const {
  using Kind = ProtoField::Kind;
  if (std::max({member.name.size(), member.type_name.size(), member.extendee.size()}) > kSchemaNameBytesMax)
    reject_schema("a name in {} is too long", owner.name);
  member.key = member.name;
  if (owner.role == ProtoType::Role::enumeration) return;
  if (member.scalar_name().empty()) {
    member.type = find(member.type_name, owner.name);
    if (member.type == nullptr)
      member.kind = Kind::unknown;
    else if (member.type->role == ProtoType::Role::enumeration)
      member.kind = Kind::enumeration;
    else if (member.kind != Kind::group)
      member.kind = Kind::message;
  }
  const std::string& syntax = owner.file->syntax;
  const auto feature = [&](std::string_view name) {
    if (syntax.starts_with("proto")) return std::string_view();
    const std::string_view own = member.options.find(name);
    return own.empty() ? owner.file->options.find(name) : own;
  };
  const std::string_view presence = feature("features.field_presence");
  member.has_presence = member.label != ProtoField::Label::none || member.oneof >= 0 || member.is_message() ||
                        member.kind == Kind::unknown || (syntax != "proto3" && presence != "IMPLICIT");
  member.is_required = member.label == ProtoField::Label::required || presence == "LEGACY_REQUIRED";
  member.is_delimited = member.kind == Kind::group || (member.is_message() && !member.is_map() && !owner.is_map_entry &&
                                                       feature("features.message_encoding") == "DELIMITED");
  member.needs_utf8 =
      member.kind == Kind::string && syntax != "proto2" && feature("features.utf8_validation") != "NONE";
}

bool ProtoTypes::is_scope(const std::string& name) const {
  const auto next = named_.lower_bound(name + '.');
  return named_.contains(name) || (next != named_.end() && next->first.starts_with(name + '.')) ||
         (base_ != nullptr && base_->is_scope(name));
}

// The innermost scope that has the first part of the name decides.
const ProtoType* ProtoTypes::find(std::string_view name, std::string_view scope) const {
  if (name.starts_with('.')) {
    name.remove_prefix(1);
    scope = {};
  }
  const std::size_t dot = name.find('.');
  for (; !scope.empty(); scope = outer_scope(scope)) {
    const ProtoType* const found = find(scoped_name(scope, name));
    if (found != nullptr || (dot != std::string_view::npos && is_scope(scoped_name(scope, name.substr(0, dot)))))
      return found;
  }
  const auto found = named_.find(name);
  return found != named_.end() ? found->second : base_ != nullptr ? base_->find(name) : nullptr;
}

const ProtoType* ProtoTypes::find_file(std::string_view path) const {
  const auto found = files_.find(path);
  return found != files_.end() ? found->second : base_ != nullptr ? base_->find_file(path) : nullptr;
}

const ProtoField* ProtoTypes::find_extension(const ProtoType& extended, std::string_view name,
                                             std::string_view scope) const {
  for (std::string_view at = name.starts_with('.') ? "" : scope;; at = outer_scope(at)) {
    const auto found = extensions_.find('[' + scoped_name(at, name.substr(name.starts_with('.') ? 1 : 0)) + ']');
    if (found != extensions_.end() && found->second->extended->name == extended.name) return found->second;
    if (at.empty()) return base_ == nullptr ? nullptr : base_->find_extension(extended, name, scope);
  }
}

const ProtoField* ProtoTypes::find_field(const ProtoType& message, std::int64_t number) const {
  if (const auto own = message.by_number.find(number); own != message.by_number.end()) return own->second;
  if (message.extension_ranges.empty()) return nullptr;
  const auto found = extension_numbers_.find({message.name, number});
  return found != extension_numbers_.end() ? found->second
         : base_ != nullptr                ? base_->find_field(message, number)
                                           : nullptr;
}

}  // namespace muir::server
