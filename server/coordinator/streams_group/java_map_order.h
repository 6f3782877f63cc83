#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "wire/codec/java_string.h"

namespace muir::server::streams {

// Sorts elements with distinct keys as a java.util.HashMap iterates over them.  Kafka derives the partition counts of
// repartition topics in that order, and another order may give counts that the existing topics do not have.
template <class Element, class KeyOf>
void sort_as_java_map(std::vector<Element>& elements, KeyOf key_of) {
  std::size_t buckets = 16;
  while (elements.size() > buckets / 4 * 3) buckets *= 2;
  std::vector<std::pair<std::size_t, std::size_t>> order;  // Bucket and position.
  order.reserve(elements.size());
  for (const Element& element : elements) {
    const auto hash = static_cast<std::uint32_t>(wire::java_hash(key_of(element)));
    order.emplace_back((hash ^ (hash >> 16U)) & (buckets - 1), order.size());
  }
  std::ranges::sort(order);
  std::vector<Element> sorted;
  sorted.reserve(elements.size());
  for (const auto& [bucket, position] : order) sorted.push_back(std::move(elements[position]));
  elements = std::move(sorted);
}

}  // namespace muir::server::streams
