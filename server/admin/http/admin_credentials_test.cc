#include "server/admin/http/admin_credentials.h"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "wire/base/uuid.h"

namespace muir::server {
namespace {

constexpr const char* kAlice = "Basic YWxpY2U6YQ==";  // alice:a

TEST(AdminCredentials, FollowTheFileAndSurviveAnInvalidOne) {
  const std::string file = ::testing::TempDir() + Uuid::random().to_string();
  ManualClock clock;
  std::ofstream(file) << "alice=a\n";
  AdminCredentials credentials(std::nullopt, file, clock);
  ASSERT_TRUE(credentials.open());
  EXPECT_EQ(credentials.get()->users.authenticate(kAlice), "alice");

  std::ofstream(file) << "nonsense\n";
  clock.advance(AdminCredentials::kAgeMax);
  EXPECT_EQ(credentials.get()->users.authenticate(kAlice), "alice");

  std::ofstream(file) << "# Nobody\n";
  clock.advance(AdminCredentials::kAgeMax);
  EXPECT_EQ(credentials.get()->users.authenticate(kAlice), std::nullopt);
  std::filesystem::remove(file);
}

}  // namespace
}  // namespace muir::server
