#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>

#include "auth/acl/authorizer.h"
#include "server/audit/audit_purpose.h"
#include "server/runtime/logger_level.h"
#include "wire/base/clock.h"
#include "wire/schema/api_key.h"

namespace muir::server {

class Tenant;

// Logs authorization decisions in the format of Kafka's authorizer log, with the logger `server.audit`: denied access
// at INFO, allowed access at DEBUG, and decisions that only filter a list at TRACE.  Writes at most kLinesPerSecondMax
// denials per second, because an attacker chooses how many there are; another line contains the number of dropped ones.
// Used from every thread, without a lock.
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
  explicit AuditLog(const Clock& clock) : clock_(clock) {}

  // Returns whether allowed access is logged.
  bool wants_allowed() const { return level_.is_enabled(LogLevel::kDebug); }

  void decided(const Question& question, const auth::Decision& decision, AuditPurpose purpose);

 private:
  bool may_write();

  const Clock& clock_;
  LoggerLevel level_{"server.audit"};
  std::atomic<std::int64_t> second_{-1};
  std::atomic<std::uint32_t> in_second_{0};
};

}  // namespace muir::server
