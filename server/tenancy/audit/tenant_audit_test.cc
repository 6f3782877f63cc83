#include <filesystem>
#include <fstream>
#include <sstream>

#include <gmock/gmock.h>

#include "server/metadata/image/metadata_image.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/audit/tenant_audit_files.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::Not;
using ::testing::UnorderedElementsAre;

Tenant tenant_with_secret(const std::string& name, const std::string& secret = "secret") {
  Tenant::Parts parts{
      {}, std::make_shared<MetadataImage>(), std::make_shared<NodeNumbers>(), std::make_shared<TenantUsage>()};
  parts.settings.name = name;
  parts.settings.secret = secret;
  return Tenant(std::move(parts));
}

std::size_t count_of(std::string_view text, std::string_view part) {
  std::size_t count = 0;
  for (std::size_t at = text.find(part); at != std::string_view::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

std::string name_of(const Tenant& tenant) { return tenant.name() + "." + tenant.cluster_id() + ".log"; }

struct TenantAudit : ::testing::Test {
  TenantAudit() {
    std::string pattern = ::testing::TempDir() + "audit-XXXXXX";
    directory = ::mkdtemp(pattern.data());
  }
  ~TenantAudit() override { fs::remove_all(directory); }

  void open(ConfigMap keys = {}) {
    keys["muir.tenants.audit.dir"] = directory;
    audit.emplace(clock);
    EXPECT_TRUE(audit->open_tenant_files(keys));
    ::testing::internal::CaptureStdout();
  }

  // Writes all lines that wait.  Returns the operator's log.
  std::string close() {
    audit.reset();
    std::fflush(stdout);
    return ::testing::internal::GetCapturedStdout();
  }

  void decide(const Tenant* tenant, std::string_view topic, bool is_allowed = false,
              AuditPurpose purpose = AuditPurpose::access) {
    const auth::Principal alice{"User", "alice"};
    const auth::Decision decision{is_allowed,
                                  is_allowed ? auth::Decision::Rule::super_user : auth::Decision::Rule::default_deny};
    audit->decided(
        {{alice, "10.0.0.1"}, auth::Operation::READ, {auth::ResourceType::TOPIC, topic}, wire::ApiKey::FETCH, tenant},
        decision, purpose);
  }

  std::string text_of(const Tenant& tenant, const std::string& ending = "") const {
    return (std::ostringstream() << std::ifstream(directory / (name_of(tenant) + ending)).rdbuf()).str();
  }

  std::vector<std::string> files() const {
    std::vector<std::string> names;
    for (const auto& entry : fs::directory_iterator(directory)) names.push_back(entry.path().filename());
    return names;
  }

  ManualClock clock;
  fs::path directory;
  const Tenant acme = tenant_with_secret("acme"), other = tenant_with_secret("acme-2");
  std::optional<AuditLog> audit;
};

TEST_F(TenantAudit, EachFileHasOnlyTheDenialsOfItsTenant) {
  open();
  decide(&acme, "first");
  decide(&acme, "allowed", true);
  decide(&acme, "listed", false, AuditPurpose::filter);
  decide(&other, "second");
  decide(nullptr, "third");
  const std::string log = close();
  EXPECT_THAT(
      text_of(acme),
      MatchesRegex(
          "\\[[-0-9]{10} [:0-9]{8},[0-9]{3}\\] INFO Principal = User:alice is Denied operation = READ from host = "
          "10.0.0.1 on resource = Topic:LITERAL:first for request = FETCH based on rule DefaultDeny\n"));
  EXPECT_THAT(text_of(other), HasSubstr(":second "));
  EXPECT_EQ(files().size(), 2u);
  EXPECT_THAT(log, HasSubstr(":first for request = FETCH based on rule DefaultDeny tenant=acme\n"));
  EXPECT_THAT(log, HasSubstr(":third for request = FETCH based on rule DefaultDeny\n"));
}

TEST_F(TenantAudit, AKeyAddsAllowedAccessToTheFilesOnly) {
  open({{"muir.tenants.audit.allowed", "true"}});
  EXPECT_TRUE(audit->wants_allowed(&acme));
  EXPECT_FALSE(audit->wants_allowed(nullptr));
  decide(&acme, "t", true);
  EXPECT_EQ(close(), "");
  EXPECT_THAT(text_of(acme), HasSubstr("DEBUG Principal = User:alice is Allowed operation = READ"));
}

TEST_F(TenantAudit, AUserNameCannotForgeALine) {
  open();
  audit->attempted_login(acme, {"a\n[2026] INFO", "10.0.0.1", "PLAIN", "wrong\n"});
  close();
  EXPECT_THAT(text_of(acme),
              HasSubstr("User:a\\x0a[2026] INFO is Denied login from host = 10.0.0.1 with mechanism = PLAIN"));
  EXPECT_EQ(count_of(text_of(acme), "\n"), 1u);
}

TEST_F(TenantAudit, AFloodDisplacesNoLineOfAnotherTenantOrKind) {
  open({{"muir.tenants.audit.lines.per.second", "10"}});
  for (int i = 0; i < 500; ++i) decide(&acme, "flood");
  decide(&other, "second");
  decide(nullptr, "third");
  audit->attempted_login(acme, {"alice", "10.0.0.1", "PLAIN"});
  clock.advance(std::chrono::seconds(1));
  decide(&acme, "later");
  const std::string log = close();
  EXPECT_EQ(count_of(text_of(acme), ":flood "), 10u);
  for (const char* const part : {"Dropped audit log lines", "is Allowed login", ":later "})
    EXPECT_THAT(text_of(acme), HasSubstr(part));
  EXPECT_THAT(text_of(other), HasSubstr(":second "));
  EXPECT_EQ(count_of(log, ":flood "), AuditLog::kLinesPerSecondMax);
  for (const char* const part : {"too many denials tenant=acme", ":second ", ":third "})
    EXPECT_THAT(log, HasSubstr(part));
}

TEST_F(TenantAudit, AReadOfStaffIsLoggedOnceInAPeriod) {
  const auth::Principal vera{"User", "vera"};
  const AuditActor actor{vera, "10.0.0.1", "OPERATOR", "client"};
  open();
  for (int i = 0; i < 3; ++i) audit->staff_read(actor, acme, "pay");
  audit->staff_read(actor, other, "pay");
  clock.advance(RecentEvents::kPeriod);
  audit->staff_read(actor, acme, "pay");
  EXPECT_EQ(count_of(close(), "Read records topic=pay principal=User:vera host=10.0.0.1 "), 3u);
}

TEST(RecentEvents, RepeatAnEventWhenTheirMemoryIsUsedUp) {
  RecentEvents events;
  EXPECT_TRUE(events.add("first", Instant()));
  EXPECT_TRUE(events.add(std::string(RecentEvents::kBytesMax, 'x'), Instant()));
  EXPECT_TRUE(events.add("first", Instant()));
  EXPECT_FALSE(events.add("first", Instant()));
}

TEST_F(TenantAudit, OnlyTheChangesThatWereMadeHaveNoLimit) {
  const auth::Principal alice{"User", "alice"};
  const AuditActor actor{alice, "10.0.0.1", "CUSTOMERS", "muir-console/10.0.0.2/ada", &acme};
  open();
  for (int i = 0; i < 500; ++i) {
    using enum AuditChange::Class;
    for (const auto& [outcome, kind] : {std::pair("DENIED", refused), {"UNKNOWN", limited}, {"SUCCESS", made}})
      audit->changed(actor, {"DELETE_TOPICS", "Topic", "t", "", outcome, &acme, kind});
  }
  const std::string log = close();
  EXPECT_EQ(count_of(log, "=DENIED "), AuditLog::kLinesPerSecondMax);
  EXPECT_EQ(count_of(log, "=UNKNOWN "), AuditLog::kLinesPerSecondMax);
  EXPECT_EQ(count_of(log, "=SUCCESS "), 500u);
  EXPECT_THAT(log, Not(HasSubstr("ada")));  // A tenant's client cannot claim to be the operator's console.
}

TEST_F(TenantAudit, RotationKeepsTheNewestWholeLines) {
  open({{"muir.tenants.audit.file.max.bytes", "4096"}, {"muir.tenants.audit.max.files", "3"}});
  for (int i = 0; i < 100; ++i) decide(&acme, "t" + std::to_string(i));
  close();
  EXPECT_EQ(files().size(), 3u);
  for (const char* const ending : {"", ".1", ".2"}) {
    const std::string text = text_of(acme, ending);
    EXPECT_LE(text.size(), 4096u);
    EXPECT_TRUE(text.starts_with("[") && text.ends_with("\n"));
    EXPECT_THAT(text, Not(HasSubstr(":t0 ")));
  }
  EXPECT_THAT(text_of(acme), HasSubstr(":t99 "));
}

TEST_F(TenantAudit, ALineThatExceedsTheQueueIsCounted) {
  std::optional<TenantAuditFiles> queue(std::in_place, clock, directory, RotationLimits{1 << 30, 1});
  queue->append(acme, std::string(TenantAuditFiles::kQueuedBytesMax, 'x'));
  queue.reset();
  EXPECT_THAT(text_of(acme), MatchesRegex("[^x]* WARN Dropped audit log lines: too many at once count=1\n"));
}

TEST_F(TenantAudit, RemovalTakesAllFilesOfTheTenantAndNoOthers) {
  const Tenant later = tenant_with_secret("acme", "later");
  for (const std::string& name :
       {name_of(acme), name_of(acme) + ".1", "acme." + acme.cluster_id() + ".changes.log", std::string("acme.log")})
    std::ofstream(directory / name) << "text\n";
  open();
  decide(&acme, "queued");
  decide(&other, "t");
  EXPECT_TRUE(audit->remove_tenant_files(acme));
  decide(&acme, "late");
  decide(&later, "t");
  close();
  EXPECT_THAT(files(), UnorderedElementsAre("acme.log", name_of(other), name_of(later)));
}

TEST_F(TenantAudit, AFileThatCannotBeWrittenIsReportedAndStopsNoOther) {
  fs::create_directory(directory / name_of(acme));
  clock.advance(LogRateLimiter::kInterval);
  open();
  decide(&acme, "t");
  decide(&other, "t");
  EXPECT_THAT(close(), HasSubstr("Failed to write the audit log of a tenant"));
  EXPECT_THAT(text_of(other), HasSubstr("is Denied"));
}

TEST_F(TenantAudit, AnUnusableDirectoryIsAnError) {
  std::ofstream(directory / "file") << "text\n";
  const auto opened = AuditLog(clock).open_tenant_files({{"muir.tenants.audit.dir", directory / "file" / "audit"}});
  EXPECT_THAT(opened.error().message, HasSubstr("Cannot use muir.tenants.audit.dir="));
}

}  // namespace
}  // namespace muir::server
