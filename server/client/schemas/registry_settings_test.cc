#include "server/client/schemas/registry_settings.h"

#include <gmock/gmock.h>

namespace muir::server {
namespace {

TEST(RegistrySettings, CredentialsAreRemovedFromTheUrl) {
  const auto settings =
      RegistrySettings::read({{"schema.registry.url", "https://a:%40@one.test/api/, http://two.test"}});
  EXPECT_THAT(settings->urls, ::testing::ElementsAre("https://one.test/api", "http://two.test"));
  EXPECT_EQ(settings->authorization, "Authorization: Basic YTpA\r\n");
}

TEST(RegistrySettings, AnErrorNamesTheKeyAndNotTheValue) {
  for (const char* name : {"url", "basic.auth.user.info", "bearer.auth.token", "timeout.ms", "ssl.keystore.location"}) {
    ConfigMap keys{{"schema.registry.url", "http://one.test"}};
    keys[std::string("schema.registry.") + name] = "secret\r\nx";
    const std::string message = RegistrySettings::read(keys).error().message;
    EXPECT_THAT(message, ::testing::HasSubstr(name));
    EXPECT_EQ(message.find("secret"), std::string::npos);
  }
}

}  // namespace
}  // namespace muir::server
