#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "auth/acl/authorizer.h"
#include "server/config/files/config_error.h"
#include "server/runtime/logger_level.h"
#include "server/tenancy/audit/audit_event.h"
#include "server/tenancy/audit/audit_purpose.h"
#include "server/tenancy/audit/recent_events.h"
#include "server/tenancy/audit/tenant_line_counts.h"
#include "wire/base/clock.h"
#include "wire/schema/api_key.h"

namespace muir::server {

class Tenant;
class TenantAuditFiles;

// Logs authorization decisions in the format of Kafka's authorizer log, with the logger `server.audit`: denied access
// at INFO, allowed access at DEBUG, and decisions that only filter a list at TRACE.  Writes at most kLinesPerSecondMax
// denials per second for the operator's clients, and as many for each tenant, because an attacker chooses how many
// there are; another line reports the dropped ones.  Changes and the reads of staff are logged at INFO, and no
// denial or failed login uses up their limits.  With muir.tenants.audit.dir, each tenant also has files of its own.
// Used from every thread.  The decisions about the operator's clients take no lock.
class AuditLog {
 public:
  static constexpr std::uint32_t kLinesPerSecondMax = 100;

  struct Question {
    auth::Subject who;
    auth::Operation operation;
    auth::Resource resource;
    wire::ApiKey api;
    const Tenant* tenant = nullptr;  // The client's tenant, whose names the resource has; may be null.
  };

  struct Login {
    std::string_view user;  // As the client has claimed it, if the login failed; may be empty then.
    std::string_view host;
    std::string_view mechanism;  // A mechanism of SASL, or SSL.
    std::string_view refusal;    // The message that the client gets; empty if the login succeeded.
  };

  explicit AuditLog(const Clock& clock);
  ~AuditLog();

  // Applies the keys muir.tenants.audit.* of a configuration file, and creates the directory.  Call it before the
  // shards run.
  ConfigResult<> open_tenant_files(const ConfigMap& keys);

  // Removes the files of a deleted tenant, if there are any.  Blocks.
  Result<> remove_tenant_files(const Tenant& tenant);

  // Returns whether allowed access is logged for the clients of `tenant`, which may be null.
  bool wants_allowed(const Tenant* tenant) const {
    return (has_allowed_in_files_ && tenant != nullptr) || level_.is_enabled(LogLevel::kDebug);
  }

  void decided(const Question& question, const auth::Decision& decision, AuditPurpose purpose);

  // Writes to the tenant's file only.  The tenant reads it, so `login` must not have more than its client knows.
  void attempted_login(const Tenant& tenant, const Login& login);

  void changed(const AuditActor& actor, const AuditChange& change);

  // Logs that a client of the operator gets records of a tenant, once in a period.  `topic` has no prefix.
  void staff_read(const AuditActor& actor, const Tenant& owner, std::string_view topic);

 private:
  bool is_within_limit(const AuditActor& actor, const AuditChange& change);
  bool may_write();
  void denied_in_tenant(const Question& question, const auth::Decision& decision);
  bool fits_in_file(const Tenant& tenant, std::uint32_t count_in_second);

  const Clock& clock_;
  LoggerLevel level_{"server.audit"};
  std::atomic<std::int64_t> second_{-1};
  std::atomic<std::uint32_t> in_second_{0};

  RecentEvents recent_;
  TenantLineCounts tenant_counts_;
  std::unique_ptr<TenantAuditFiles> files_;  // Null without muir.tenants.audit.dir.
  bool has_allowed_in_files_ = false;
  std::uint32_t file_lines_per_second_max_ = 0;
};

}  // namespace muir::server
