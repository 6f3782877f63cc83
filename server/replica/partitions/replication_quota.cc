#include "server/replica/partitions/replication_quota.h"

#include <charconv>

#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

// Returns whether the digits are this number.  They may have leading zeros.
bool is_number(std::string_view digits, std::int32_t number) {
  std::int32_t value = 0;
  return std::from_chars(digits.data(), digits.data() + digits.size(), value).ec == std::errc{} && value == number;
}

}  // namespace

bool names_replica(const std::vector<std::string>& list, PartitionId partition, NodeId broker) {
  return std::ranges::any_of(list, [&](const std::string& text) {
    const std::string_view entry = trim(text);
    const std::size_t colon = entry.find(':');
    if (colon == std::string_view::npos) return entry == "*";
    return is_number(entry.substr(0, colon), partition.value) && is_number(entry.substr(colon + 1), broker.value);
  });
}

}  // namespace muir::server
