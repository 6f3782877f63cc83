#pragma once

#include <string>

#include "server/config/tiering/tiered_store.h"
#include "server/metadata/image/metadata_image.h"
#include "server/metadata/tiering/state_entries.h"

namespace muir::server {

// Says which objects of a store a cluster uses, and under which name it may own them (ADR 141).
struct StoreClaim {
  enum class Standing : std::uint8_t { owner, reader, unmarked };
  struct Verdict {
    Standing standing = Standing::unmarked;
    std::string reason;  // Empty for the owner.
    bool has_other_owner = false;
    bool is_released = false;
    bool is_copy = false;  // A broker says so of the cluster or the store.  check() does not set it.
  };

  // `restored_mark` is empty unless the cluster is restored.
  static StoreClaim of(const Uuid& metadata_topic_id, std::string_view restored_mark);
  // Returns nothing without __remote_log_metadata.
  static std::optional<StoreClaim> of(const MetadataImage& image);

  bool is_restored() const { return lineage != name; }
  std::string restored_mark() const { return lineage + "/" + name; }
  std::string folder(const TieredStore& store) const {
    return store.key_prefix + std::string(kClusterFolders) + lineage + "/";
  }

  // These read or write the object that names the owner.  They block.
  storage::StoreResult<Verdict> check(const TieredStore& store) const;
  storage::StoreResult<> take(const TieredStore& store, bool is_released = false) const;
  storage::StoreResult<> take_if_unmarked(const TieredStore& store) const;  // For a store that rejects check().
  storage::StoreResult<> release(const TieredStore& store) const { return take(store, true); }

  bool operator==(const StoreClaim&) const = default;

  std::string lineage;  // The same for a cluster and all that are restored from it.
  std::string name;
};

// Lets the later starts of a node with this store succeed without it.  `folder` is its metadata.log.dir.  Blocks.
storage::StoreResult<> remember_store(const std::string& folder, const TieredStore& store);
// Returns whether the node has used this store before.  Blocks.
bool knows_store(const BrokerConfig& config, const TieredStore& store);

}  // namespace muir::server
