#include "server/request/response_size.h"

#include <algorithm>
#include <string_view>

#include "wire/base/bytes.h"

namespace muir::server {
namespace {

using wire::FieldTable;
using wire::FieldType;
using wire::StructTable;

// The memory of one result with an ordinary error message.
constexpr std::size_t kResultBytes = 256;
// A request's struct counts at most so many times its size.  Without long names, an array of structs that could be
// decoded is then within the limit of responses.
constexpr std::size_t kResultToStructMax = 4;
constexpr std::size_t kCopiesOfText = 2;

// The values of one field: none if it is null, one, or the elements of its array.
struct Values {
  const std::byte* first = nullptr;
  std::size_t count = 0;
  std::size_t element_bytes = 0;  // 0 unless the field is an array.

  const void* at(std::size_t index) const { return first + index * element_bytes; }
};

Values values_of(const FieldTable& field, const void* object) {
  void* value = const_cast<std::byte*>(static_cast<const std::byte*>(object)) + field.offset;
  if (field.optional != nullptr) value = field.optional->find(value);
  if (value == nullptr) return {};
  if (field.array == nullptr) return {static_cast<const std::byte*>(value), 1};
  return {static_cast<const std::byte*>(field.array->elements(value)), field.array->count(value),
          field.array->element_size};
}

bool is_text(const FieldTable& field) { return field.type == FieldType::string || field.type == FieldType::bytes; }

std::size_t size_of_text(const FieldTable& field, const void* value) {
  return field.type == FieldType::string ? static_cast<const std::string_view*>(value)->size()
                                         : static_cast<const ByteView*>(value)->size();
}

bool can_have_text(const FieldTable& field) {
  return is_text(field) || (field.structure != nullptr && std::ranges::any_of(field.structure->fields, can_have_text));
}

// Returns the bytes of the fields of `request` that name something, without those in arrays.
std::size_t bytes_of_names(const StructTable& table, const void* request) {
  std::size_t bytes = 0;
  for (const FieldTable& field : table.fields) {
    if (field.type != FieldType::string || field.array != nullptr || field.kind == wire::EntityKind::opaque) continue;
    if (const Values name = values_of(field, request); name.count == 1) bytes += size_of_text(field, name.first);
  }
  return bytes;
}

std::size_t bytes_of_results(const StructTable& table, const void* request, std::size_t outer_name_bytes) {
  const std::size_t name_bytes = outer_name_bytes + bytes_of_names(table, request);
  std::size_t bytes = 0;
  for (const FieldTable& field : table.fields) {
    if (field.array == nullptr) continue;
    const Values values = values_of(field, request);
    const bool is_struct = field.structure != nullptr;
    const std::size_t own =
        is_struct ? std::min(kResultBytes, kResultToStructMax * values.element_bytes) : kResultBytes;
    bytes += values.count * (own + kCopiesOfText * name_bytes);
    for (std::size_t i = 0; is_struct && i < values.count; ++i)
      bytes += bytes_of_results(*field.structure, values.at(i), name_bytes);
  }
  return bytes;
}

bool has_error_code(const StructTable& table) {
  return std::ranges::any_of(table.fields, [](const FieldTable& field) { return field.name.ends_with("error_code"); });
}

}  // namespace

std::size_t text_bytes(const StructTable& table, const void* object) {
  std::size_t bytes = 0;
  for (const FieldTable& field : table.fields) {
    if (!is_text(field) && field.structure == nullptr) continue;
    const Values values = values_of(field, object);
    if (values.count == 0 || !can_have_text(field)) continue;
    for (std::size_t i = 0; i < values.count; ++i)
      bytes += is_text(field) ? size_of_text(field, values.at(i)) : text_bytes(*field.structure, values.at(i));
  }
  return bytes;
}

std::size_t response_bytes(const StructTable& table, const void* object) {
  std::size_t bytes = 0;
  for (const FieldTable& field : table.fields) {
    const Values values = values_of(field, object);
    bytes += values.count * values.element_bytes;
    if (!is_text(field) && field.structure == nullptr) continue;
    for (std::size_t i = 0; i < values.count; ++i) {
      bytes += is_text(field) ? kCopiesOfText * size_of_text(field, values.at(i))
                              : response_bytes(*field.structure, values.at(i));
    }
  }
  return bytes;
}

bool has_list_of_results(const StructTable& response) {
  return std::ranges::any_of(response.fields, [](const FieldTable& field) {
    if (field.array == nullptr || field.structure == nullptr) return false;
    return has_error_code(*field.structure) || has_list_of_results(*field.structure);
  });
}

std::size_t bytes_of_results(const StructTable& table, const void* request) {
  return bytes_of_results(table, request, 0);
}

}  // namespace muir::server
