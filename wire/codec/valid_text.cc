#include "wire/codec/valid_text.h"

#include <algorithm>
#include <limits>
#include <string_view>
#include <utility>

#include "wire/codec/errc.h"
#include "wire/codec/utf8.h"

namespace muir::wire {
namespace {

constexpr std::size_t kTextBytesMax = std::numeric_limits<std::int16_t>::max();
constexpr std::size_t kMemoryPerText = sizeof(std::string) + sizeof(void*);  // Beside its characters.

// Most structs that stand in long arrays have no string, and need not be walked.
bool has_text(const StructTable& table) {
  return std::ranges::any_of(table.fields, [](const FieldTable& field) {
    return field.type == FieldType::string || (field.structure != nullptr && has_text(*field.structure));
  });
}

class TextWalk {
 public:
  TextWalk(ReplacedTexts& replaced, std::size_t memory_max) : replaced_(replaced), memory_max_(memory_max) {}

  void structure(const StructTable& table, void* object) {
    for (const FieldTable& field : table.fields) {
      const bool is_text = field.type == FieldType::string;
      if (!is_text && (field.structure == nullptr || !has_text(*field.structure))) continue;
      void* const place = static_cast<std::byte*>(object) + field.offset;
      void* const value = field.optional ? field.optional->find(place) : place;
      if (value == nullptr) continue;
      const std::size_t count = field.array ? field.array->count(value) : 1;
      auto* element = static_cast<std::byte*>(field.array ? field.array->elements(value) : value);
      const std::size_t element_size = field.array ? field.array->element_size : 0;
      for (std::size_t i = 0; i < count && result_; ++i, element += element_size) {
        if (is_text)
          text(*reinterpret_cast<std::string_view*>(element));
        else
          structure(*field.structure, element);
      }
    }
  }

  const Result<void>& result() const { return result_; }

 private:
  void text(std::string_view& value) {
    if (is_ascii(value)) return;
    result_ = replace_invalid_text(value, replaced_);
    if (result_ && replaced_.memory_taken > memory_max_) result_ = Errc::memory_limit;
  }

  ReplacedTexts& replaced_;
  const std::size_t memory_max_;
  Result<void> result_ = ok();
};

}  // namespace

Result<void> replace_invalid_text(std::string_view& text, ReplacedTexts& replaced) {
  if (is_ascii(text) || is_valid_utf8(text)) return ok();
  std::string valid = replace_invalid_utf8(text);
  if (valid.size() > kTextBytesMax) return Errc::length_out_of_range;
  replaced.memory_taken += kMemoryPerText + valid.size();
  text = replaced.texts.emplace_front(std::move(valid));
  return ok();
}

Result<void> replace_invalid_text(const MessageTable& table, void* message, ReplacedTexts& replaced,
                                  std::size_t memory_max) {
  TextWalk walk(replaced, memory_max);
  walk.structure(*table.body, message);
  return walk.result();
}

}  // namespace muir::wire
