#pragma once

#include <cstdint>
#include <map>
#include <optional>

namespace muir::server {

// The node ids that tenants see instead of the real ones.  A node keeps its number, so that clients can rely on it.
// A value.
class NodeNumbers {
 public:
  void set(std::int32_t node_id, std::int32_t number) {
    numbers_[node_id] = number;
    node_ids_[number] = node_id;
  }

  std::optional<std::int32_t> number_of(std::int32_t node_id) const { return find(numbers_, node_id); }
  std::optional<std::int32_t> node_id_of(std::int32_t number) const { return find(node_ids_, number); }

  // Returns the highest number in use, or 0.
  std::int32_t last_number() const { return node_ids_.empty() ? 0 : node_ids_.rbegin()->first; }

 private:
  using Map = std::map<std::int32_t, std::int32_t>;

  static std::optional<std::int32_t> find(const Map& map, std::int32_t key) {
    const auto found = map.find(key);
    return found == map.end() ? std::nullopt : std::optional(found->second);
  }

  Map numbers_;
  Map node_ids_;
};

}  // namespace muir::server
