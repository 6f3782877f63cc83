#pragma once

#include <functional>
#include <memory>

#include "server/config/broker_config.h"
#include "server/metadata/publishing/metadata_publisher.h"

namespace muir::server {

// Returns the settings of a node's file, overridden by its dynamic ones in `image`.
ConfigResult<BrokerConfig> with_dynamic_settings(const BrokerConfig& file, const MetadataImage& image);

// The current settings of this broker (KIP-226): those of its file, overridden by the dynamic settings of all brokers
// and then by its own.  Owner: the first shard.
class DynamicBrokerConfig final : public MetadataSubscriber {
 public:
  using ConfigPtr = std::shared_ptr<const BrokerConfig>;
  using Apply = std::function<Task<void>(ConfigPtr)>;

  // `apply` passes new settings to the running parts of the broker.  It is also called when unchanged settings of this
  // broker are written again, so that the files that they name are read again (KIP-226).
  DynamicBrokerConfig(ConfigPtr file, Apply apply);

  // Ignores invalid values.  Logs settings that contradict each other and keeps the old ones, as Kafka does.
  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

  const ConfigPtr& current() const { return current_; }

 private:
  Task<void> change(const MetadataImage& image, bool rereads_files);

  const ConfigPtr file_;
  const Apply apply_;
  ConfigPtr current_;
};

}  // namespace muir::server
