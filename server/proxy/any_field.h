#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "wire/codec/table.h"

namespace muir::server {

// Returns the field `name` of a struct whose type is known only by its table, or null if `version` has no such field.
// The field has the type T in every schema.
template <class T>
T* find_field(const wire::StructTable& table, std::int16_t version, void* object, std::string_view name) {
  const auto field = std::ranges::find(table.fields, name, &wire::FieldTable::name);
  if (field == table.fields.end() || !field->versions.contains(version)) return nullptr;
  return reinterpret_cast<T*>(static_cast<std::byte*>(object) + field->offset);
}

}  // namespace muir::server
