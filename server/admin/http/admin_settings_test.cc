#include "server/admin/http/admin_settings.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace muir::server {
namespace {

std::string admin_address_for(const std::string& listener) {
  const auto settings = AdminSettings::from({{"muir.admin.listener", listener}});
  if (!settings) return "refused";
  return *settings ? fmt::format("{} {} {}", (*settings)->host, (*settings)->port, (*settings)->has_tls) : "none";
}

TEST(AdminSettings, ListensOnLoopbackByDefault) {
  EXPECT_EQ(admin_address_for(" "), "none");
  EXPECT_EQ(admin_address_for("9404"), "127.0.0.1 9404 false");
  EXPECT_EQ(admin_address_for("https://:9404"), "127.0.0.1 9404 true");
  EXPECT_EQ(admin_address_for("http://[::1]:9404"), "::1 9404 false");
  EXPECT_EQ(admin_address_for("127.3.0.1:1"), "127.3.0.1 1 false");
}

TEST(AdminSettings, RefusesMalformedAndUnprotectedAddresses) {
  for (const char* listener : {"localhost", "65536", "-1", "::1:9404", "ftp://localhost:1", "localhost:1/", "0.0.0.0:1",
                               "[::]:1", "https://10.0.0.1:1", "127.example:1"})
    EXPECT_EQ(admin_address_for(listener), "refused") << listener;
}

TEST(AdminSettings, NeverTakesPasswordsInTheClearFromTheNetwork) {
  EXPECT_FALSE(AdminSettings::from({{"muir.admin.listener", "0.0.0.0:1"},
                                    {"muir.admin.users.file", "users"},
                                    {"muir.admin.allow.insecure.metrics", "true"}}));
}

TEST(AdminSettings, ServesTheConsoleOnAnyAddressIfThatIsAllowed) {
  ConfigMap keys{{"muir.admin.listener", "0.0.0.0:1"}, {"muir.admin.allow.insecure.console", "true"}};
  EXPECT_FALSE(AdminSettings::from(keys).value()->serves_only_metrics);
  keys["muir.admin.users.file"] = "users";
  EXPECT_TRUE(AdminSettings::from(keys).value()->authenticates());
}

TEST(AdminSettings, AdmitsTenantsOnlyIfTheOperatorHasToAuthenticate) {
  ConfigMap keys{{"muir.admin.listener", "9404"}, {"muir.admin.tenants.enable", "true"}};
  EXPECT_FALSE(AdminSettings::from(keys));
  keys["muir.admin.users.file"] = "users";
  EXPECT_TRUE(AdminSettings::from(keys));
}

}  // namespace
}  // namespace muir::server
