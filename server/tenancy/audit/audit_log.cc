#include "server/tenancy/audit/audit_log.h"

#include <filesystem>
#include <string>

#include <fmt/format.h>
#include <unistd.h>

#include "server/config/console_client_id.h"
#include "server/config/keys/key_table.h"
#include "server/config/keys/key_values.h"
#include "server/runtime/log.h"
#include "server/tenancy/audit/tenant_audit_files.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using Kind = TenantLineCounts::Kind;

constexpr std::size_t kAuditedNameBytesMax = 256;

// Escapes control characters and limits the length, because clients choose these names and must not be able to forge
// log lines.
std::string printable(std::string_view name) {
  std::string text;
  for (const char c : name.substr(0, kAuditedNameBytesMax)) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < ' ' || byte == 0x7f)
      text += fmt::format("\\x{:02x}", byte);
    else
      text += c;
  }
  if (name.size() > kAuditedNameBytesMax) text += "...";
  return text;
}

// Returns the name in Kafka's audit log, such as "TransactionalId".
std::string type_name(auth::ResourceType type) {
  std::string text;
  bool begins_word = true;
  for (const char c : auth::name(type)) {
    if (c != '_') text += begins_word ? c : static_cast<char>(c - 'A' + 'a');
    begins_word = c == '_';
  }
  return text;
}

std::string line(const AuditLog::Question& question, const auth::Decision& decision) {
  const auto& [subject, operation, resource, api, tenant] = question;
  return fmt::format(
      "Principal = {} is {} operation = {} from host = {} on resource = {}:LITERAL:{} for request = {} based on rule "
      "{}",
      printable(subject.principal.to_string()), decision.is_allowed ? "Allowed" : "Denied", auth::name(operation),
      subject.host, type_name(resource.type), printable(resource.name), wire::name(api),
      printable(to_string(decision, subject.principal, resource.type)));
}

std::string line(const AuditLog::Login& login) {
  const bool is_allowed = login.refusal.empty();
  return fmt::format("Principal = {} is {} login from host = {} with mechanism = {}{}{}",
                     login.user.empty() ? "unknown" : "User:" + printable(login.user),
                     is_allowed ? "Allowed" : "Denied", login.host, login.mechanism,
                     is_allowed ? "" : " for reason = ", printable(login.refusal));
}

}  // namespace

AuditLog::AuditLog(const Clock& clock) : clock_(clock) {}
AuditLog::~AuditLog() = default;

ConfigResult<> AuditLog::open_tenant_files(const ConfigMap& keys) {
  const auto values = KeyValues::parse(muir_keys(), keys);
  if (!values) return values.error();
  const std::string directory = values->optional_text("muir.tenants.audit.dir").value_or("");
  if (directory.empty()) return {};
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (!error && ::access(directory.c_str(), R_OK | W_OK | X_OK) != 0) error.assign(errno, std::system_category());
  if (error) return invalid_config(fmt::format("Cannot use muir.tenants.audit.dir={}: {}", directory, error.message()));
  has_allowed_in_files_ = values->boolean("muir.tenants.audit.allowed");
  file_lines_per_second_max_ = static_cast<std::uint32_t>(values->int32("muir.tenants.audit.lines.per.second"));
  const RotationLimits limits{values->int64("muir.tenants.audit.file.max.bytes"),
                              values->int32("muir.tenants.audit.max.files")};
  files_ = std::make_unique<TenantAuditFiles>(clock_, directory, limits);
  return {};
}

Result<> AuditLog::remove_tenant_files(const Tenant& tenant) { return files_ ? files_->remove(tenant) : ok(); }

bool AuditLog::fits_in_file(const Tenant& tenant, std::uint32_t count_in_second) {
  if (!files_) return false;
  if (count_in_second <= file_lines_per_second_max_) return true;
  files_->count_dropped(tenant);
  return false;
}

void AuditLog::attempted_login(const Tenant& tenant, const Login& login) {
  if (!files_) return;
  const Kind kind = login.refusal.empty() ? Kind::login : Kind::failed_login;
  if (fits_in_file(tenant, tenant_counts_.add(tenant.name(), kind, clock_.now())))
    files_->append(tenant, "INFO " + line(login));
}

void AuditLog::denied_in_tenant(const Question& question, const auth::Decision& decision) {
  const Tenant& tenant = *question.tenant;
  const std::uint32_t count = tenant_counts_.add(tenant.name(), Kind::denied, clock_.now());
  if (count <= kLinesPerSecondMax) log_info(line(question, decision), field("tenant", tenant.name()));
  if (count == kLinesPerSecondMax + 1)
    log_warn("Dropping audit log lines for the rest of this second: too many denials", field("tenant", tenant.name()));
  if (fits_in_file(tenant, count)) files_->append(tenant, "INFO " + line(question, decision));
}

bool AuditLog::is_within_limit(const AuditActor& actor, const AuditChange& change) {
  if (change.line_class == AuditChange::Class::made) return true;
  const bool is_refused = change.line_class == AuditChange::Class::refused;
  const std::string tenant = actor.tenant == nullptr ? "" : actor.tenant->name();
  const std::uint32_t count =
      tenant_counts_.add(tenant, is_refused ? Kind::refused_change : Kind::limited_change, clock_.now());
  if (count == kLinesPerSecondMax + 1) {
    log_warn(is_refused ? "Dropping audit log lines for the rest of this second: too many rejected changes"
                        : "Dropping audit log lines for the rest of this second: too many changes of groups, or with "
                          "an unknown outcome",
             tenant.empty() ? LogField{} : field("tenant", tenant));
  }
  if (count > kLinesPerSecondMax && files_ && actor.tenant != nullptr) files_->count_dropped(*actor.tenant);
  return count <= kLinesPerSecondMax;
}

void AuditLog::changed(const AuditActor& actor, const AuditChange& change) {
  using enum AuditReader;
  const bool is_refused = change.line_class == AuditChange::Class::refused;
  if (!is_within_limit(actor, change)) return;
  const std::string text = change_line(actor, change, the_operator);
  const std::string_view cluster_id = change.owner == nullptr ? std::string_view() : change.owner->cluster_id();
  if (change.is_routine && !is_refused && !recent_.add(fmt::format("{} {}", cluster_id, text), clock_.now())) return;
  log_info(text);
  if (!files_) return;
  if (is_refused) {
    if (actor.tenant != nullptr) files_->append(*actor.tenant, "INFO " + change_line(actor, change, the_tenant));
    return;
  }
  if (actor.tenant == nullptr) files_->append_change(nullptr, "INFO " + text);
  if (change.owner != nullptr) files_->append_change(change.owner, "INFO " + change_line(actor, change, the_tenant));
}

// Each Fetch of such a client comes here, so the line is not built for the comparison.
void AuditLog::staff_read(const AuditActor& actor, const Tenant& owner, std::string_view topic) {
  const std::string_view console = ConsoleUser::of_client_id(actor.client_id) ? actor.client_id : "";
  std::string event = fmt::format("{} {} {} {} {} {}", owner.cluster_id(), topic, actor.host,
                                  actor.principal.name.size(), actor.principal.name, console);
  if (!recent_.add(std::move(event), clock_.now())) return;
  const std::string text = read_line(actor, owner, topic, AuditReader::the_operator);
  log_info(text);
  if (!files_) return;
  files_->append_change(nullptr, "INFO " + text);
  files_->append_change(&owner, "INFO " + read_line(actor, owner, topic, AuditReader::the_tenant));
}

bool AuditLog::may_write() {
  const auto now = std::chrono::floor<std::chrono::seconds>(clock_.now().time_since_epoch()).count();
  std::int64_t before = second_.load(std::memory_order_relaxed);
  if (before != now && second_.compare_exchange_strong(before, now, std::memory_order_relaxed)) {
    const std::uint32_t written = in_second_.exchange(0, std::memory_order_relaxed);
    if (written > kLinesPerSecondMax)
      log_warn("Dropped audit log lines: too many denials in one second", field("count", written - kLinesPerSecondMax));
  }
  return in_second_.fetch_add(1, std::memory_order_relaxed) < kLinesPerSecondMax;
}

void AuditLog::decided(const Question& question, const auth::Decision& decision, AuditPurpose purpose) {
  const Tenant* const tenant = question.tenant;
  if (purpose == AuditPurpose::access && !decision) {
    if (tenant != nullptr) return denied_in_tenant(question, decision);
    if (may_write()) log_info(line(question, decision));
    return;
  }
  // A permission on the cluster filters no list: it replaces the check of each topic, as in CreateTopics.
  const bool is_requested = purpose == AuditPurpose::access || question.resource.type == auth::ResourceType::CLUSTER;
  if (decision.is_allowed && is_requested && tenant != nullptr && has_allowed_in_files_ &&
      fits_in_file(*tenant, tenant_counts_.add(tenant->name(), Kind::allowed, clock_.now())))
    files_->append(*tenant, "DEBUG " + line(question, decision));
  // Filter decisions are about resources that the client did not name.  They only help to debug the authorizer itself.
  const LogLevel level = purpose == AuditPurpose::access ? LogLevel::kDebug : LogLevel::kTrace;
  if (!level_.is_enabled(level)) return;
  log_line(level, LogEvent(line(question, decision)),
           {tenant == nullptr ? LogField{} : field("tenant", tenant->name())});
}

}  // namespace muir::server
