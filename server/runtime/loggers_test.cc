#include "server/runtime/loggers.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "server/runtime/log.h"
#include "server/runtime/logger_tree.h"

namespace muir::server {
namespace {

LogLevel level_of(std::string_view name) {
  const auto levels = logger_levels();
  const auto at = std::ranges::find(levels, name, [](const auto& one) { return one.first; });
  EXPECT_NE(at, levels.end()) << name;
  return at->second;
}

// Restores the levels of the loggers after each test.
struct Loggers : ::testing::Test {
  ~Loggers() override {
    set_logger_level(kRootLogger, LogLevel::kInfo);
    for (const std::string_view name : {"server", "server.net"}) unset_logger_level(name);
  }
};

TEST_F(Loggers, InheritTheLevelOfTheNearestParentThatHasOne) {
  EXPECT_EQ(level_of("server.net"), LogLevel::kInfo);
  set_logger_level(kRootLogger, LogLevel::kWarn);
  EXPECT_EQ(level_of("server.net"), LogLevel::kWarn);
  set_logger_level("server", LogLevel::kDebug);
  EXPECT_EQ(level_of("server.net"), LogLevel::kDebug);
  EXPECT_EQ(level_of(kRootLogger), LogLevel::kWarn);
  set_logger_level("server.net", LogLevel::kError);
  EXPECT_EQ(level_of("server.net"), LogLevel::kError);
  EXPECT_EQ(level_of("server.replica"), LogLevel::kDebug);
  unset_logger_level("server.net");
  EXPECT_EQ(level_of("server.net"), LogLevel::kDebug);
}

TEST_F(Loggers, AreKnownByName) {
  EXPECT_TRUE(is_logger("root"));
  EXPECT_TRUE(is_logger("server.handlers"));
  EXPECT_FALSE(is_logger("kafka.server.KafkaApis"));
}

TEST_F(Loggers, UseTheLevelNamesOfKafka) {
  EXPECT_EQ(log_level_of("WARN"), LogLevel::kWarn);
  EXPECT_EQ(name(LogLevel::kFatal), "FATAL");
  EXPECT_EQ(log_level_of("OFF"), std::nullopt);
  EXPECT_EQ(log_level_of("warn"), std::nullopt);
}

// This file lies in server/runtime.
TEST_F(Loggers, BelongToTheFolderOfTheSourceFile) {
  EXPECT_FALSE(log_enabled(LogLevel::kDebug, "event"));
  set_logger_level("server.runtime", LogLevel::kDebug);
  EXPECT_TRUE(log_enabled(LogLevel::kDebug, "event"));
  EXPECT_FALSE(log_enabled(LogLevel::kTrace, "event"));
  unset_logger_level("server.runtime");
  set_logger_level("server.net", LogLevel::kDebug);
  EXPECT_FALSE(log_enabled(LogLevel::kDebug, "event"));
}

TEST_F(Loggers, KeepTheirNamesWhenCodeMoves) {
  for (const auto& [file, logger] :
       {std::pair{"/src/server/tenancy/quota/client_quota_manager.cc", "server.throttling"},
        std::pair{"server/metadata/publishing/metadata_publisher.cc", "server.publishing"},
        std::pair{"../server/kraft/controller/controller_service.cc", "server.active_controller"},
        std::pair{"../server/kraft/controller/controller.cc", "server.controller"},
        std::pair{"../server/kraft/quorum/metadata_quorum.cc", "server.quorum"},
        std::pair{"../server/request/login/sasl_session.cc", "server.handlers"},
        std::pair{"../server/tenancy/audit/audit_log.cc", "server.audit"},
        std::pair{"../server/broker/tenants/tenant_store.cc", "server.tenant"},
        std::pair{"../server/broker/cluster/broker_lifecycle.cc", "server.process"},
        std::pair{"../server/replica/partitions/partition.cc", "server.replica"},
        std::pair{"../server/replica/fetching/fetcher.cc", "server.fetching"},
        std::pair{"/home/server/muir/server/broker/share/share_partition.cc", "server"},
        std::pair{"storage/log/log.cc", "root"}})
    EXPECT_EQ(LoggerTree::instance().of_file(file).name(), logger) << file;
}

TEST_F(Loggers, DoNotWriteLinesBelowTheirLevel) {
  ::testing::internal::CaptureStdout();
  set_logger_level(kRootLogger, LogLevel::kError);
  log_warn("suppressed");
  log_error("written", field("by", "all"));
  const std::string out = ::testing::internal::GetCapturedStdout();
  EXPECT_EQ(out.find("suppressed"), std::string::npos);
  EXPECT_NE(out.find("] ERROR written by=all"), std::string::npos);
}

}  // namespace
}  // namespace muir::server
