#pragma once

#include <optional>

#include "server/broker/tenants/tenant_change.h"

// A start applies a key `muir.tenant.NAME.*` only if the file has changed it, so that it undoes no later change of the
// tenant.  Notes in the topic have the digests of the values: tenants-topic.md.  Pure.
namespace muir::server {

// Returns the part of a broker's file that neither this broker nor the last other one has applied, if there is any.  It
// returns a deleted tenant only if the file has changed its state to `active`.
std::optional<TenantChange> unapplied_part(const TenantChange& file, const TenantTable& table, NodeId broker);

// Returns the records that note the file as applied.  A key that the file lacks keeps its digest, because it may
// return.
TenantRecords notes_of_file(const TenantChange& file, const TenantTable& table, NodeId broker);

}  // namespace muir::server
