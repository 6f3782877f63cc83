#include "server/tenancy/tenant/unknown_tags.h"

#include "wire/codec/table.h"

namespace muir::server {
namespace {

void drop_in(const wire::StructTable& table, void* object) {
  auto* const bytes = static_cast<std::byte*>(object);
  *reinterpret_cast<wire::UnknownTags*>(bytes + table.unknown_tags_offset) = {};
  for (const wire::FieldTable& field : table.fields) {
    if (field.structure == nullptr) continue;
    void* const value = field.optional ? field.optional->find(bytes + field.offset) : bytes + field.offset;
    if (value == nullptr) continue;
    if (field.array == nullptr) {
      drop_in(*field.structure, value);
      continue;
    }
    auto* const elements = static_cast<std::byte*>(field.array->elements(value));
    for (std::size_t i = 0; i < field.array->count(value); ++i)
      drop_in(*field.structure, elements + i * field.array->element_size);
  }
}

}  // namespace

void drop_unknown_tags(const wire::MessageTable& table, void* message) { drop_in(*table.body, message); }

}  // namespace muir::server
