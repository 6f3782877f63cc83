#pragma once

#include <chrono>
#include <cstdint>
#include <span>
#include <string_view>

namespace muir::server {

// The background jobs that report to troubles.h.
enum class Job : std::uint8_t {
  audit_log,
  authorizer,
  clock,
  compaction,
  coordinator,
  cruise_control,
  damaged_records,
  encryption_key,
  full_disk,
  hanging_transaction,
  issuer_keys,
  key_rotation,
  key_source,
  link,
  log_dir,
  log_gap,
  metadata_snapshot,
  oauth_token,
  proxy_tenant,
  proxy_upstream,
  replication,
  revocation_list,
  schema_registry,
  tenant_address,
  tenants,
  tiered_deletion,
  tiered_gap,
  tiered_lag,
  tiered_metadata,
  tiered_owner,
  tiered_read,
  tiered_state,
  tiered_upload,
  transaction_markers,
  transit_token,
  unapplied_file,
  usage_history,
};

// Describes the effect of a failing job, and its remedy.
struct TroubleKind {
  Job job;
  std::string_view name;
  std::string_view effect;
  std::string_view remedy;
  std::chrono::seconds delay{};     // Shorter failures are normal, for example during an election.
  std::chrono::seconds lifetime{};  // The trouble ends if it is not reported again in this time.  0: the job ends it.
  bool blocks_stop = false;         // To stop a node would make it worse.
};

std::span<const TroubleKind> trouble_kinds();  // In the order of the jobs.
inline const TroubleKind& kind_of_trouble(Job job) { return trouble_kinds()[static_cast<std::size_t>(job)]; }

}  // namespace muir::server
