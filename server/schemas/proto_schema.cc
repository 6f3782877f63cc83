#include "server/schemas/proto_schema.h"

#include <algorithm>

#include "server/schemas/proto_file.h"
#include "server/schemas/proto_options.h"
#include "wire/codec/base64.h"
#include "wire/codec/reader.h"
#include "wire/codec/utf8.h"

namespace muir::server {

namespace {

// Most serializers count the entry types of maps among the nested messages.  An index that selects one did not.
const ProtoType* nested_message(const ProtoType& parent, std::size_t index) {
  if (index >= parent.messages.size()) return nullptr;
  if (!parent.messages[index]->is_map_entry) return parent.messages[index];
  for (const ProtoType* message : parent.messages)
    if (!message->is_map_entry && index-- == 0) return message;
  return nullptr;
}

// Replaces each descriptor by its text, so that there is one model.  Its options need the types of all files.
std::vector<SchemaText> without_descriptors(std::span<const SchemaText> given) {
  std::vector<SchemaText> texts(given.begin(), given.end());
  if (std::ranges::none_of(texts, [](const SchemaText& one) { return wire::from_base64(one.text).has_value(); }))
    return texts;
  ProtoTypes types(&built_in_proto_types());
  std::vector<std::pair<SchemaText*, const ProtoType*>> descriptors;
  for (SchemaText& one : texts) {
    if (const auto bytes = wire::from_base64(one.text))
      descriptors.emplace_back(&one, &read_proto_descriptor(as_text(*bytes), types));
    else
      read_proto_text(one.text, types);
  }
  types.resolve();
  for (ProtoType& type : types.all()) decode_proto_options(type, types);
  for (std::size_t bytes = 0; const auto& [one, file] : descriptors) {
    one->text = print_proto_text(*file, types, false);
    bytes += one->text.size();
    if (bytes > 2 * kSchemaBytesMax) reject_schema("its text is too large");
  }
  return texts;
}

// Protobuf's own parsers skip a field that they do not know.  But a record has the id of its writer's schema, so such a
// field shows that the id is wrong.
void check_proto_message(const ProtoTypes& types, const ProtoType& type, std::string_view rest, const FieldPath& path) {
  std::set<const ProtoField*> required;
  while (!rest.empty()) {
    ProtoValue value = take_proto_value(rest);
    const ProtoField* const member = types.find_field(type, value.number);
    if (member == nullptr && type.extension_ranges.empty() && !type.file->path.starts_with("google/"))
      path.reject("{} has no field {}", type.name, value.number);
    if (member == nullptr) continue;
    if (member->is_required && member->extended == nullptr) required.insert(member);
    if (member->kind == ProtoField::Kind::unknown) continue;
    if (value.wire_type != member->wire_type()) {
      if (value.wire_type != WireType::length_delimited || !member->is_repeated() || member->is_message())
        (path / member->name).reject("the field has another type in the record");
      while (!value.bytes.empty()) take_number(member->wire_type(), value.bytes);
    } else if (member->is_message()) {
      check_proto_message(types, *member->type, value.bytes, path / member->name);
    } else if (member->needs_utf8 && !wire::is_ascii(value.bytes) && !wire::is_valid_utf8(value.bytes)) {
      (path / member->name).reject("the string is not UTF-8");
    }
  }
  if (required.size() == type.required_count) return;
  for (const ProtoField& member : type.fields)
    if (member.is_required && !required.contains(&member)) (path / member.name).reject("the required field is missing");
}

}  // namespace

ProtoSchema::ProtoSchema(std::span<const SchemaText> texts) {
  for (const SchemaText& one : without_descriptors(texts)) {
    ProtoType& file = read_proto_text(one.text, types_);
    file.path = one.name;
    file_ = &file;
  }
  types_.resolve();
  flaw_ = find_proto_flaw(*file_, types_);
}

std::string ProtoSchema::text(Form form) const {
  if (form == Form::serialized) return wire::to_base64(as_bytes(write_proto_descriptor(*file_, types_)));
  return print_proto_text(*file_, types_, form != Form::stored);
}

bool ProtoSchema::has_field(std::string_view name) const {
  return std::ranges::any_of(file_->messages, [name](const ProtoType* one) { return one->by_name.contains(name); });
}

const ProtoType* ProtoSchema::find_message(ByteView& payload) const {
  wire::Reader in(payload);
  std::int32_t count = in.read_varint();
  const ProtoType* type = count == 0 ? nested_message(*file_, 0) : file_;
  for (; count > 0 && type != nullptr; --count)
    type = nested_message(*type, static_cast<std::size_t>(in.read_varint()));
  payload = payload.last(in.remaining());
  return in.ok() && count == 0 ? type : nullptr;
}

const ProtoType& ProtoSchema::take_message(ByteView& payload) const {
  const ProtoType* const type = find_message(payload);
  if (type == nullptr) reject_schema("the record names a message that the schema does not have");
  return *type;
}

std::string_view ProtoSchema::record_name(ByteView payload) const {
  const ProtoType* const type = find_message(payload);
  return type == nullptr ? std::string_view() : type->name;
}

void ProtoSchema::validate(ByteView payload) const {
  const ProtoType& type = take_message(payload);
  check_proto_message(types_, type, as_text(payload), {});
}

bool has_special_json(const ProtoType& type) {
  constexpr std::string_view kNames[] = {"Any", "Duration", "FieldMask", "Struct", "Timestamp", "Value"};
  if (type.file->name != "google.protobuf") return type.name == "confluent.type.Decimal";
  return type.by_number.contains(1) &&
         (std::ranges::count(kNames, type.short_name) > 0 || (type.fields.size() == 1 && type.name.ends_with("Value")));
}

}  // namespace muir::server
