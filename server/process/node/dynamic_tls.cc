#include "server/process/node/dynamic_tls.h"

#include <string>

#include "server/metadata/publishing/dynamic_broker_config.h"

namespace muir::server {
namespace {

ConfigResource resource_of(const BrokerConfig& config) {
  return {ConfigResourceType::BROKER, std::to_string(config.node_id.value)};
}

}  // namespace

TlsReload::ConfigPtr DynamicTls::config_of(const MetadataImage& image) const {
  if (image.configs.of(resource_of(*file_)).empty()) return file_;
  auto config = with_dynamic_settings(*file_, image);
  return config ? std::make_shared<const BrokerConfig>(std::move(*config)) : nullptr;
}

void DynamicTls::open(const MetadataImage& stored) {
  stored_offset_ = stored.last_offset;
  stored_epoch_ = stored.last_epoch;
  if (!reload_.has_tls()) return;
  if (auto config = config_of(stored)) reload_.begin_with(std::move(config));
}

Task<void> DynamicTls::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  // The stored records may never be committed.  Then a later epoch replaces them.
  const bool is_older = image->last_offset < stored_offset_ && image->last_epoch <= stored_epoch_;
  if (is_older && !has_caught_up_) co_return;
  const bool is_first = !std::exchange(has_caught_up_, true);
  if (!is_first && !changes.is_snapshot && !changes.configs.contains(resource_of(*file_))) co_return;
  TlsReload::ConfigPtr config = config_of(*image);
  if (config) co_await reload_.reload(std::move(config));
}

}  // namespace muir::server
