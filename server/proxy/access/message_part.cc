#include "server/proxy/access/message_part.h"

#include <algorithm>
#include <cstring>

#include "wire/base/check.h"

namespace muir::server {
namespace {

using wire::EntityKind;
using wire::FieldTable;
using wire::FieldType;

void* at(void* object, std::size_t offset) { return static_cast<std::byte*>(object) + offset; }

// Returns the value of a field, or null if it is null.
void* find_value(const FieldTable& field, void* object) {
  void* const place = at(object, field.offset);
  return field.optional == nullptr ? place : field.optional->find(place);
}

// Returns the value of a field, after making it not null.
void* make_value(const FieldTable& field, void* object) {
  void* const value = find_value(field, object);
  return value != nullptr ? value : field.optional->emplace(at(object, field.offset));
}

// Calls `use` with a zero of the C++ type of a field that is no struct.
template <class Use>
void with_type(FieldType type, Use use) {
  switch (type) {
    case FieldType::boolean:
      return use(false);
    case FieldType::int8:
      return use(std::int8_t{});
    case FieldType::int16:
      return use(std::int16_t{});
    case FieldType::uint16:
      return use(std::uint16_t{});
    case FieldType::int32:
      return use(std::int32_t{});
    case FieldType::uint32:
      return use(std::uint32_t{});
    case FieldType::int64:
      return use(std::int64_t{});
    case FieldType::float64:
      return use(double{});
    case FieldType::uuid:
      return use(Uuid{});
    case FieldType::string:
      return use(std::string_view{});
    case FieldType::bytes:
      return use(ByteView{});
    case FieldType::records:
      return use(wire::Records{});
    case FieldType::structure:
      return;
  }
}

// Error codes are enums, so numbers are copied as bytes.
std::optional<std::int64_t> load_number(FieldType type, const void* from) {
  std::optional<std::int64_t> number;
  with_type(type, [&]<class T>(T value) {
    if constexpr (std::is_integral_v<T>) {
      std::memcpy(&value, from, sizeof value);
      number = value;
    }
  });
  return number;
}

void copy_struct(const wire::StructTable& table, void* from, void* to);

void copy_element(const FieldTable& field, void* from, void* to) {
  if (field.type == FieldType::structure) return copy_struct(*field.structure, from, to);
  with_type(field.type, [=](auto value) { std::memcpy(to, from, sizeof value); });
}

void copy_field(const FieldTable& field, void* from_struct, void* to_struct) {
  void* const from = find_value(field, from_struct);
  if (from == nullptr) return field.optional->reset(at(to_struct, field.offset));
  void* const to = make_value(field, to_struct);
  if (field.array == nullptr) return copy_element(field, from, to);
  const std::size_t count = field.array->count(from), size = field.array->element_size;
  void* const elements = field.array->resize(to, count);
  for (std::size_t i = 0; i < count; ++i)
    copy_element(field, at(field.array->elements(from), i * size), at(elements, i * size));
}

void copy_struct(const wire::StructTable& table, void* from, void* to) {
  for (const FieldTable& field : table.fields) copy_field(field, from, to);
  const auto tags = [&table](void* object) {
    return static_cast<wire::UnknownTags*>(at(object, table.unknown_tags_offset));
  };
  *tags(to) = *tags(from);
}

}  // namespace

template <class Predicate>
const FieldTable* MessagePart::find(Predicate matches) const {
  if (table_ == nullptr) return nullptr;
  for (const FieldTable& field : table_->fields)
    if (matches(field) && field.versions.contains(version_)) return &field;
  return nullptr;
}

const FieldTable* MessagePart::field(std::string_view name) const {
  return find([name](const FieldTable& field) { return field.name == name && field.array == nullptr; });
}

const FieldTable* MessagePart::field(EntityKind kind) const {
  return find([kind](const FieldTable& field) { return field.kind == kind && field.array == nullptr; });
}

void* MessagePart::value_of(const FieldTable* field) const {
  return field == nullptr ? nullptr : find_value(*field, object_);
}

std::optional<std::string_view> MessagePart::text(EntityKind kind) const {
  const void* const value = table_ == nullptr && array_->kind == kind ? object_ : value_of(field(kind));
  if (value == nullptr) return std::nullopt;
  return *static_cast<const std::string_view*>(value);
}

std::optional<std::string_view> MessagePart::text(std::string_view name) const {
  const FieldTable* const found = field(name);
  const void* const value = value_of(found);
  if (value == nullptr || found->type != FieldType::string) return std::nullopt;
  return *static_cast<const std::string_view*>(value);
}

std::optional<Uuid> MessagePart::topic_id() const {
  const void* const value = value_of(field(EntityKind::topic_id));
  if (value == nullptr) return std::nullopt;
  return *static_cast<const Uuid*>(value);
}

std::optional<std::int64_t> MessagePart::number(std::string_view name) const {
  const FieldTable* const found = field(name);
  return found == nullptr ? std::nullopt : load_number(found->type, at(object_, found->offset));
}

std::string_view MessagePart::partition_index_name() const {
  for (const std::string_view name : {"partition_index", "partition", "index", "partition_id"})
    if (field(name) != nullptr) return name;
  return {};
}

std::optional<std::int64_t> MessagePart::partition_index() const {
  return table_ == nullptr ? load_number(array_->type, object_) : number(partition_index_name());
}

void MessagePart::set_partition_index(std::int64_t index) const { set_number(partition_index_name(), index); }

void MessagePart::set_text(EntityKind kind, std::optional<std::string_view> text) const {
  const FieldTable* const found = field(kind);
  if (found == nullptr) return;
  CHECK(found->type == FieldType::string);
  if (!text && found->nullable.contains(version_)) return found->optional->reset(at(object_, found->offset));
  *static_cast<std::string_view*>(make_value(*found, object_)) = text.value_or("");
}

void MessagePart::set_topic_id(const Uuid& id) const {
  if (void* const value = value_of(field(EntityKind::topic_id))) *static_cast<Uuid*>(value) = id;
}

void MessagePart::set_number(std::string_view name, std::int64_t number) const {
  const FieldTable* const found = field(name);
  if (found == nullptr) return;
  with_type(found->type, [&]<class T>(T value) {
    if constexpr (std::is_integral_v<T>) {
      value = static_cast<T>(number);
      std::memcpy(at(object_, found->offset), &value, sizeof value);
    }
  });
}

std::string_view MessagePart::error_code_name() const {
  for (const std::string_view name : {"error_code", "partition_error_code"})
    if (field(name) != nullptr) return name;
  return {};
}

wire::ErrorCode MessagePart::error_code() const {
  return static_cast<wire::ErrorCode>(number(error_code_name()).value_or(0));
}

PartList MessagePart::list() const {
  return {find([](const FieldTable& field) { return field.array != nullptr; }), object_, version_};
}

PartList MessagePart::list(std::string_view name) const {
  return {find([name](const FieldTable& field) { return field.array != nullptr && field.name == name; }), object_,
          version_};
}

PartList MessagePart::results() const {
  const auto has_structs = [](const FieldTable& field) { return field.array != nullptr && field.structure != nullptr; };
  return {find(has_structs), object_, version_};
}

void MessagePart::assign(const MessagePart& other) const {
  CHECK(table_ != nullptr && table_ == other.table_);
  copy_struct(*table_, other.object_, object_);
}

void* PartList::vector() const { return field_ == nullptr ? nullptr : find_value(*field_, object_); }

std::size_t PartList::size() const {
  const void* const elements = vector();
  return elements == nullptr ? 0 : field_->array->count(elements);
}

MessagePart PartList::operator[](std::size_t index) const {
  CHECK(index < size());
  const wire::ArrayOps& ops = *field_->array;
  return {field_, field_->structure, at(ops.elements(vector()), index * ops.element_size), version_};
}

void PartList::reset(std::size_t count) const {
  CHECK(exists());
  field_->array->resize(make_value(*field_, object_), count);
}

void PartList::assign(const PartList& first, const PartList& second, std::span<const std::size_t> places) const {
  reset(first.size() + second.size());
  for (std::size_t i = 0, of_first = 0, of_second = 0; i < size(); ++i) {
    const bool is_due = of_second < std::min(second.size(), places.size()) && places[of_second] <= i;
    (*this)[i].assign(is_due || of_first == first.size() ? second[of_second++] : first[of_first++]);
  }
}

void PartList::remove(std::span<const std::size_t> indexes) const {
  if (indexes.empty()) return;
  const std::size_t count = size();
  std::size_t kept = indexes.front();
  for (std::size_t i = kept; i < count; ++i) {
    if (!indexes.empty() && indexes.front() == i) {
      indexes = indexes.subspan(1);
    } else {
      field_->array->move(vector(), i, kept++);
    }
  }
  field_->array->truncate(vector(), kept);
}

wire::AnyMessage copy_of(wire::AnyMessage& message) {
  wire::AnyMessage copy(message.table());
  copy_struct(*message.table().body, message.get(), copy.get());
  return copy;
}

}  // namespace muir::server
