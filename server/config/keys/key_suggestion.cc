#include "server/config/keys/key_suggestion.h"

#include <vector>

#include <fmt/format.h>

#include "server/config/keys/key_table.h"
#include "wire/base/closest_name.h"

namespace muir::server {

std::string suggest_broker_key(std::string_view unknown) {
  std::vector<std::string_view> names;
  for (const std::span<const ConfigKey> keys : {broker_keys(), muir_keys()})
    for (const ConfigKey& key : keys) names.push_back(key.name);
  const auto closest = closest_name(unknown, names);
  return closest ? fmt::format(" (did you mean {}?)", *closest) : "";
}

}  // namespace muir::server
