#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "server/config/files/config_error.h"
#include "server/tenancy/tenant/node_numbers.h"

namespace muir::server {

// The ids that upstream brokers may have, in the order of `muir.proxy.node.ids`.  The position of an id determines its
// port, and the number by which tenants know it.  A value.
class NodeIds {
 public:
  static constexpr std::string_view kKey = "muir.proxy.node.ids";
  static constexpr std::size_t kCountMax = 1024;

  // Parses ids and inclusive ranges, such as `1-3,1001`.
  static ConfigResult<NodeIds> parse(std::string_view text);

  std::span<const std::int32_t> all() const { return ids_; }

  // The first id has the number 1.
  const NodeNumbers& numbers() const { return numbers_; }

 private:
  std::vector<std::int32_t> ids_;
  NodeNumbers numbers_;
};

// Returns the value of a text that consists of digits without a leading zero, or nothing.
std::optional<std::int32_t> parse_plain_number(std::string_view text);

}  // namespace muir::server
