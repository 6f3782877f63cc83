#pragma once

#include <charconv>

#include "server/metadata/image/metadata_image.h"
#include "server/metadata/state/state_catalog.h"

// A failover, a restore and the deletion of `_schemas` may lose schemas whose ids clients and records still have.  Each
// of them notes a random number in the metadata.  When a registry sees that the sum has changed, it skips many ids.
namespace muir::server {

// An empty prefix concerns all registries.
inline ConfigResource schema_losses_resource(std::string_view prefix) {
  return {ConfigResourceType::TOPIC, std::string(kSchemaIdsMark).append(prefix)};
}

inline std::string new_schema_loss(const Uuid& random) {
  return std::to_string(1 + (load_big_endian<std::uint32_t>(&random.bytes[12]) >> 2));
}

inline std::uint32_t parse_schema_loss(std::string_view text) {
  std::uint32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// Returns 0 if there was no loss.
inline std::uint32_t sum_of_schema_losses(const MetadataImage& image, std::string_view prefix) {
  std::uint32_t sum = prefix.empty() ? 0 : sum_of_schema_losses(image, "");
  for (const auto& [cause, text] : image.configs.of(schema_losses_resource(prefix))) sum += parse_schema_loss(text);
  return sum;
}

}  // namespace muir::server
