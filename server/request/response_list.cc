#include "server/request/response_list.h"

#include <algorithm>

#include "server/request/response_size.h"
#include "wire/base/check.h"

namespace muir::server {

ResponseList::ResponseList(RequestContext& ctx, const wire::MessageTable& table, const void* response,
                           const void* results)
    : memory_(ResponseMemory::make(ctx)),
      results_(results),
      table_(table),
      offset_(
          static_cast<std::size_t>(static_cast<const std::byte*>(results) - static_cast<const std::byte*>(response))) {}

void ResponseList::count_new_results() {
  const auto field = std::ranges::find(table_.body->fields, offset_, &wire::FieldTable::offset);
  CHECK(field != table_.body->fields.end());
  const wire::ArrayOps& array = *field->array;
  const auto* const first = static_cast<const std::byte*>(array.elements(const_cast<void*>(results_)));
  for (; counted_ < array.count(results_); ++counted_) {
    const std::size_t bytes = response_bytes(*field->structure, first + counted_ * array.element_size);
    memory_.add(array.element_size + bytes, earlier_.has_value());
  }
}

bool ResponseList::admit(std::string_view name, int type) {
  const bool is_first = positions_.empty();
  count_new_results();
  const auto [position, is_new] = positions_.try_emplace({type, name}, counted_);
  earlier_ = is_new ? std::nullopt : std::optional(position->second);
  return is_first || memory_.has_room(!is_new);
}

}  // namespace muir::server
