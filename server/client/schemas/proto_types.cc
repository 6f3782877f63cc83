#include "server/client/schemas/proto_types.h"

#include <fmt/format.h>

namespace muir::server {
namespace {

using ProtoNames = std::map<std::string_view, const ProtoType*>;

std::string proto_full_name(std::string_view scope, std::string_view name) {
  return fmt::format("{}{}{}", scope, scope.empty() ? "" : ".", name);
}

// Searches from the innermost scope outwards.
const ProtoType* find_proto_type(const ProtoNames& names, std::string_view scope, std::string_view name) {
  if (name.starts_with('.')) {
    name.remove_prefix(1);
    scope = {};
  }
  for (;;) {
    if (const auto found = names.find(proto_full_name(scope, name)); found != names.end()) return found->second;
    if (scope.empty()) return nullptr;
    const std::size_t dot = scope.rfind('.');
    scope = scope.substr(0, dot == std::string_view::npos ? 0 : dot);
  }
}

}  // namespace

ProtoType& ProtoTypes::add_enum(ProtoType& parent) {
  return types_.emplace_back(ProtoType{.parent = &parent, .is_enum = true});
}

ProtoType& ProtoTypes::add_message(ProtoType& parent) {
  ProtoType& message = types_.emplace_back(ProtoType{.parent = &parent});
  parent.messages.push_back(&message);
  return message;
}

ClientResult<> ProtoTypes::resolve() {
  ProtoNames names;
  std::size_t count = 0;
  for (ProtoType& type : types_) {
    count += 1 + type.fields.size();
    if (count > kTypesAndFieldsMax)
      return client_error(fmt::format("it has more than {} types and fields", kTypesAndFieldsMax));
    if (type.parent == nullptr) continue;
    type.name = proto_full_name(type.parent->name, type.name);
    if (type.name.size() > kSchemaNameBytesMax) return client_error("the name of a type is too long");
    names[type.name] = &type;
  }
  for (ProtoType& type : types_) {
    for (auto& [number, member] : type.fields) {
      if (member.kind != ProtoField::Kind::unknown) continue;
      member.type = find_proto_type(names, type.name, member.type_name);
      if (member.type != nullptr)
        member.kind = member.type->is_enum ? ProtoField::Kind::enumeration : ProtoField::Kind::message;
      member.has_presence |= member.kind != ProtoField::Kind::enumeration;
    }
  }
  return {};
}

}  // namespace muir::server
