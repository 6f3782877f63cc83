#pragma once

#include <cstdint>
#include <optional>

#include "server/coordinator/machine/effects.h"
#include "server/coordinator/share_state/share_state.h"
#include "wire/base/result.h"

// The records of __share_group_state: server/coordinator/share-group-state.md.
namespace muir::server {

// The value of a ShareSnapshot or a ShareUpdate.  An update has neither a state epoch nor timestamps.
struct StoredShareState {
  std::int32_t snapshot_epoch = 0;
  ShareState state;
  std::int64_t create_timestamp = 0;
  std::int64_t write_timestamp = 0;  // Differs from create_timestamp if the snapshot only repeats a cold state.

  bool operator==(const StoredShareState&) const = default;
};

struct ShareStateRecord {
  enum class Type { snapshot, update, unknown };

  Type type = Type::unknown;
  SharePartitionKey key;
  std::optional<StoredShareState> value;  // Nullopt for a tombstone.
};

// Fails with a wire::Errc if the key or the value does not match its type and version.
Result<ShareStateRecord> parse_share_state_record(ByteView key, std::optional<ByteView> value);

CoordinatorRecord share_snapshot_record(const SharePartitionKey& key, const StoredShareState& stored);
CoordinatorRecord share_update_record(const SharePartitionKey& key, const StoredShareState& stored);
CoordinatorRecord share_state_tombstone(const SharePartitionKey& key);

}  // namespace muir::server
