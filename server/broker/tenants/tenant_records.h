#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "wire/base/bytes.h"
#include "wire/base/result.h"

// The records of the topic __muir_tenants.  Format: server/broker/tenants/tenants-topic.md.
namespace muir::server {

class ScramImage;

// One record.  The last one of each key counts, and one without a value removes its key.
struct TenantRecord {
  std::string key;
  std::optional<std::string> value;
};
using TenantRecords = std::vector<TenantRecord>;

// The parts of a key `TENANT/KIND/ID`.  They are views of it.
struct TenantKey {
  static constexpr std::string_view kSetting = "setting", kAccess = "access", kUsage = "usage", kNode = "node";
  static constexpr std::string_view kNote = "note";

  static std::optional<TenantKey> parse(std::string_view key);
  std::string to_string() const;

  std::string_view tenant;  // Empty for a record about the whole cluster.
  std::string_view kind;
  std::string_view id;
};

// The use that a tenant has made of one broker, or of all.
struct UsageFigures {
  // These node ids have the totals that a link has copied.  Only those of the first count in this cluster's history.
  // They are negative where a standby has served more than its source.
  static constexpr std::int32_t kCarriedNode = -1, kUnbilledNode = -2;

  static UsageFigures parse(std::string_view text);
  std::string to_string() const;

  // Returns the differences of the totals, within these bounds, and without the figures of the moment.
  UsageFigures totals_minus(const UsageFigures& other, std::int64_t low = INT64_MIN,
                            std::int64_t high = INT64_MAX) const;
  UsageFigures& operator+=(const UsageFigures& other);
  bool operator==(const UsageFigures&) const = default;

  // Totals since the tenant was created:
  std::int64_t requests = 0;
  std::int64_t produced_bytes = 0;
  std::int64_t fetched_bytes = 0;
  std::int64_t cpu_microseconds = 0;
  std::int64_t written_bytes = 0;
  std::int64_t read_bytes = 0;
  std::int64_t logins = 0;
  std::int64_t mutations = 0;
  // At the moment:
  std::int64_t state_bytes = 0;
  std::int64_t stored_bytes = 0;
  std::int64_t remote_bytes = 0;
  std::int64_t connections = 0;
  std::int64_t swept = 0;  // The sweep_mark() at which the broker had no state of this deleted tenant; else 0.
  std::int64_t directories_left = 0;  // The partition directories of this deleted tenant.
  std::int64_t offline_dirs = 0;      // The log directories in which the broker could not look for them.
  std::int64_t produce_demand = 0;    // The bytes per second that the broker asks for, of a limit of the whole cluster.
  std::int64_t fetch_demand = 0;
  std::int64_t produce_rate = 0;  // The bytes per second since its last report, if there is such a limit.
  std::int64_t fetch_rate = 0;
  std::int64_t uploads_held = 0;  // 1 if its small segments wait for a limit of the tenant.
  std::int64_t key_problem = 0;   // A KeyStatus::Problem.
  std::string key_rotation;       // KeyStatus::rotation_text(), which has no comma.  Sums leave it out.
  std::string cluster_id;         // The tenant's id.  It is empty in sums and in reports of earlier releases.
};

TenantRecord setting_record(std::string_view tenant, std::string_view key, std::optional<std::string> value);
TenantRecord usage_record(std::string_view tenant, std::int32_t node_id, const UsageFigures& figures);
TenantRecord note_record(std::string_view id, std::optional<std::string> value);
TenantRecord node_record(std::int32_t number, std::int32_t node_id);

// Returns the batches with these records, each of about 512 KiB at most.
Result<std::vector<OwnedBytes>> to_batches(const TenantRecords& records, std::int64_t timestamp);

// Returns the record for a metadata record that adds or removes an ACL, a SCRAM credential or a quota.  Its id is the
// metadata record that removes the same thing.  Fails with MetadataErrc::malformed_record for any other.
Result<TenantRecord> access_record(std::string_view tenant, ByteView frame);

// A user of a tenant has one password for PLAIN and the console: the one that was set last.  If `removal` removes a
// SCRAM credential, returns the user's other credential as a metadata record that marks it as superseded.
std::optional<OwnedBytes> supersede_other_credential(const ScramImage& scram, ByteView removal);

// Returns whether a metadata record is such a credential.
bool is_superseded_credential(ByteView frame);

}  // namespace muir::server
