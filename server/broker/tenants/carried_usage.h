#pragma once

#include "server/broker/tenants/tenant_table.h"

// The usage that another cluster has counted (server/broker/tenants/usage-topic.md).  Times are milliseconds since
// 1970.
namespace muir::server {

// Adds the record that raises a tenant's totals to `at_source`.  A standby also lowers them, so that a drill costs
// nothing.  What `is_billed` counts in the history of this cluster.
void carry_usage(const std::string& name, const TenantTable::Entry& here, const UsageFigures& at_source,
                 bool is_standby, bool is_billed, TenantRecords& records);

// Returns the id of the note with the time until which a standby has followed the usage of its source.
std::string followed_usage_note(std::string_view link, std::int64_t generation);
std::optional<std::int64_t> noted_time(const TenantTable& table, const std::string& note);

// Returns the note that the history may lack usage between these times, or have it at the later one.
TenantRecord usage_gap_record(std::int64_t from, std::int64_t to);
// Returns the beginning and the end of the gaps that overlap a period, or an empty text.
std::string usage_gaps_in(const TenantTable& table, std::int64_t from, std::int64_t to);

}  // namespace muir::server
