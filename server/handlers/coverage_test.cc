#include <cstdlib>
#include <fstream>
#include <sstream>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "server/handlers/all_apis.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

constexpr std::int16_t kApiKeys = 1000;  // Larger than any API key of Kafka.
constexpr std::string_view kPage = "docs/reference/apis.md";

std::string listeners(const Api& api) {
  if (api.listeners == Listeners::all) return "broker, controller";
  return api.is_on_broker() ? "broker" : "controller";
}

// Returns the page that matches the API table.
std::string render() {
  const ApiTable apis(all_apis());
  std::string page =
      "# APIs\n\n"
      "<!-- generated: MUIR_WRITE_DOCS=1 build/server_handlers_test -->\n\n"
      "Muir serves every API of Apache Kafka, at the versions that Kafka serves by default. Three rows need a "
      "remark:\n\n"
      "- Brokers serve the keys 71 and 72 only with `muir.client.telemetry.enable`. Kafka also serves them only if\n"
      "  something receives the metrics.\n"
      "- Version 6 of InitProducerId (KIP-939) is unstable in Kafka, which does not advertise it by default.\n\n"
      "Clients also get the [older versions](../start/compatibility.md#old-clients) of Kafka 3.9, down to 0.\n"
      "Those that only old brokers send, as of OffsetForLeaderEpoch and WriteTxnMarkers, are not served.\n\n"
      "| Key | API | Kafka's versions | Served | Listener |\n|--|--|--|--|--|\n";
  int served = 0;
  int all = 0;
  for (std::int16_t key = 0; key < kApiKeys; ++key) {
    const wire::MessageTable* request = wire::find_request(static_cast<wire::ApiKey>(key));
    if (request == nullptr) continue;
    ++all;
    const Api* api = apis.find(key);
    if (api != nullptr) ++served;
    page += fmt::format("| {} | {} | {}-{} | {} | {} |\n", key, wire::name(static_cast<wire::ApiKey>(key)),
                        request->versions.min, request->versions.max,
                        api == nullptr ? "-" : fmt::format("{}-{}", api->version_min, api->version_max),
                        api == nullptr ? "-" : listeners(*api));
  }
  return page + fmt::format("\n{} of {} APIs.\n", served, all);
}

TEST(Coverage, ThePageMatchesTheApiTable) {
  const std::string expected = render();
  if (std::getenv("MUIR_WRITE_DOCS") != nullptr) std::ofstream(std::string(kPage)) << expected;
  std::ifstream file{std::string(kPage)};
  std::stringstream text;
  text << file.rdbuf();
  EXPECT_EQ(text.str(), expected) << "regenerate it with MUIR_WRITE_DOCS=1 build/server_handlers_test";
}

TEST(ApiTable, ServesOnlyVersionsOfTheSchema) {
  const ApiTable apis(all_apis());
  for (const Api& api : apis.all()) {
    const wire::MessageTable* request = wire::find_request(api.key);
    ASSERT_NE(request, nullptr);
    EXPECT_LE(request->versions.min, api.version_min) << wire::name(api.key);
    EXPECT_GE(request->versions.max, api.version_max) << wire::name(api.key);
  }
}

}  // namespace
}  // namespace muir::server
