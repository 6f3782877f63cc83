#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/broker/tenants/tenant_table.h"

namespace muir::server {

// What is left of a deleted tenant outside of its own records.
struct DeletionProgress {
  bool is_complete() const { return waiting_for.empty(); }

  std::string waiting_for;  // In words, for the operator.
  // The brokers that are stopped or have an offline log directory, and may have its files.  Empty while the running
  // brokers have work left.
  std::vector<std::int32_t> stopped_brokers;
};

// Pure.
DeletionProgress progress_of_deletion(const TenantTable::Entry& entry, const MetadataImage& cluster);

// Returns a number that grows whenever a coordinator moves.  A broker's sweep counts only while the number stays the
// same: it says nothing about the partitions that the broker has taken over since.
std::int64_t sweep_mark(const MetadataImage& cluster);
inline constexpr std::int64_t kSweptAtAnyTime = 1;  // Earlier releases report this instead.

}  // namespace muir::server
