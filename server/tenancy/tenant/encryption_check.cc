#include "server/tenancy/tenant/encryption_check.h"

#include <fmt/format.h>

#include "server/config/encryption_settings.h"
#include "server/metadata/image/supported_features.h"

namespace muir::server {

ConfigResult<> check_can_encrypt(const MetadataImage& image, const BrokerConfig& config, std::string_view tenant) {
  if (!has_key_source(config)) {
    return invalid_config(
        fmt::format("Tenant {} cannot be encrypted: broker {} has no key source; set muir.encryption.key.dir or "
                    "muir.encryption.key.command or muir.encryption.transit.url",
                    tenant, config.node_id.value));
  }
  for (const auto& [id, broker] : image.cluster.brokers()) {
    if (broker->features.contains(kEncryptionFeature)) continue;
    return invalid_config(
        fmt::format("Tenant {} cannot be encrypted: broker {} is Apache Kafka, or Muir without a key source; give it "
                    "one or unregister it",
                    tenant, id.value));
  }
  return {};
}

}  // namespace muir::server
