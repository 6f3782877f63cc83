#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "storage/objects/object_names.h"
#include "storage/stores/object_store.h"

namespace muir::server {

inline constexpr const char* kRolledBack =
    "its log has returned to an earlier state, and gives these offsets to other records";

using TieredProgress = std::function<void(std::string_view text)>;

// The objects of one segment, as a listing of the store shows them.
struct ListedSegment {
  storage::ObjectName name;
  std::map<std::string_view, std::uint64_t> sizes;  // By suffix.
  std::optional<storage::RemoteSegment> segment;    // The manifest's record.  Set only if there is no problem.
  std::size_t original_bytes = 0;
  std::int64_t modified_ms = 0;  // When its newest object was written.
  bool is_archived = false;
  std::string unverified;  // Why its records could not be checked.
  bool is_encrypted_at_rest = false;
  std::string lineage;  // Empty if the manifest has none.
  std::string problem;  // Empty if all three objects exist and have the sizes that the manifest states.
};

// The key is the name of the objects without their suffix.
using StoreInventory = std::map<std::string, ListedSegment>;

// Lists the segments of `topics`, which are names or ids, or of all topics.  Reads their manifests.  Skips other
// objects.  Fails if the store does.
storage::StoreResult<StoreInventory> take_inventory(storage::ObjectStore& objects, const std::string& prefix,
                                                    const std::vector<std::string>& topics,
                                                    const TieredProgress& progress);

// Returns the segments that a log gave up when its disks were put back to an earlier state.  Leader epochs do not show
// that, because they are used again.  But a broker has later uploaded another segment with the same first offset.
std::set<Uuid> find_rolled_back_segments(const StoreInventory& inventory);

bool is_selected_topic(const std::vector<std::string>& topics, const storage::RemotePartition& partition);

// Calls `work` for each number below `count`, on several threads, up to the first failure.
storage::StoreResult<> run_transfers(std::size_t count, std::string_view activity, const TieredProgress& progress,
                                     const std::function<storage::StoreResult<>(std::size_t)>& work);

}  // namespace muir::server
