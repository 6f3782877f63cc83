#pragma once

#include <memory>

#include "server/metadata/image/metadata_image.h"
#include "server/metadata/publishing/metadata_subscriber.h"
#include "server/net/tls_reload.h"

namespace muir::server {

// Applies the key and trust stores that the dynamic settings of this node name.  A node may need them to reach the
// controllers, so it begins with those of its own metadata log, and never goes back to older ones.
// Owner: the NodeListeners; on the first shard.
class DynamicTls final : public MetadataSubscriber {
 public:
  // `reload` outlives this.
  DynamicTls(TlsReload::ConfigPtr file, TlsReload& reload) : file_(std::move(file)), reload_(reload) {}

  // Applies the settings of the metadata log on this node's disk.  Blocks; called before the shards run.
  void open(const MetadataImage& stored);

  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

 private:
  // Returns null if the settings are not valid.
  TlsReload::ConfigPtr config_of(const MetadataImage& image) const;

  const TlsReload::ConfigPtr file_;
  TlsReload& reload_;
  Offset stored_offset_ = kNoOffset;
  Epoch stored_epoch_ = kNoEpoch;
  bool has_caught_up_ = false;
};

}  // namespace muir::server
