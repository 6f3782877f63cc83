#include "server/metadata/state/state_catalog.h"

#include <fstream>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace muir::server {
namespace {

template <class Value>
const char* cell_text(StateRow::Cell<Value> cell, std::initializer_list<const char*> texts) {
  return std::data(texts)[static_cast<std::size_t>(cell.value)];
}

std::string render_state_catalog() {
  std::string table =
      "| state | power cut | standby | drill | restore | undelete | deletion of a tenant |\n|--|--|--|--|--|--|--|\n";
  std::string reasons = "\n## Why state is lost\n\n";
  for (const StateRow& row : state_catalog()) {
    table += fmt::format(
        "| {} | {} | {} | {} | {} | {} | {} |\n", row.name, cell_text(row.power_cut, {"synced", "not synced"}),
        cell_text(row.standby, {"follows", "at promotion", "own", "**lost**"}),
        cell_text(row.drill, {"follows", "waits", "own"}),
        cell_text(row.restore, {"returns", "needs the key", "own", "**lost**"}),
        cell_text(row.undelete, {"returns", "stays"}), cell_text(row.tenant_deletion, {"removed", "blocks", "stays"}));
    if (!row.why_lost.empty()) reasons += fmt::format("- *{}*: {}\n", row.name, row.why_lost);
  }
  return table + reasons;
}

TEST(StateCatalog, ThePageMatchesTheTable) {
  constexpr const char* kStatePage = "docs/reference/state.md";
  constexpr std::string_view kStateMark = "<!-- generated below: MUIR_WRITE_DOCS=1 build/server_metadata_test -->\n\n";
  std::ifstream in(kStatePage);
  const std::string page{std::istreambuf_iterator<char>(in), {}};
  ASSERT_NE(page.find(kStateMark), std::string::npos);
  const std::string expected = page.substr(0, page.find(kStateMark) + kStateMark.size()) + render_state_catalog();
  if (std::getenv("MUIR_WRITE_DOCS") != nullptr) std::ofstream(kStatePage) << expected;
  EXPECT_EQ(page, expected) << "run the program with MUIR_WRITE_DOCS=1";
}

TEST(StateCatalog, KnowsAResourceByItsMark) {
  const auto kind_of_name = [](const char* name) { return kind_of(ConfigResource{ConfigResourceType::TOPIC, name}); };
  EXPECT_EQ(kind_of_name("orders"), StateKind::topics);
  EXPECT_EQ(kind_of_name("@protected:acme__:own"), StateKind::protections);
  EXPECT_EQ(kind_of_name("@link:standby"), StateKind::links);
  EXPECT_EQ(kind_of_name("@of-a-later-release"), std::nullopt);
}

TEST(StateCatalog, SyncsTheLogsOfMuirExceptUsage) {
  for (const char* topic : {"__muir_tenants", "__muir_link.standby", "__remote_log_metadata", "__muir_proxy_tenants",
                            "acme____muir_proxy_tenants", "_schemas", "acme___schemas", "acme_aes__schemas"})
    EXPECT_TRUE(is_synced_log(topic)) << topic;
  for (const char* topic : {"__muir_usage", "__consumer_offsets", "__transaction_state", "__share_group_state",
                            "orders", "acme__orders", "old_schemas"})
    EXPECT_FALSE(is_synced_log(topic)) << topic;
}

TEST(StateCatalog, KnowsTheRecordsOfTenants) {
  EXPECT_EQ(kind_of_tenant_record("acme/setting/secret"), StateKind::tenant_settings);
  EXPECT_EQ(kind_of_tenant_record("acme/access/setting/"), StateKind::tenant_access);
  EXPECT_EQ(kind_of_tenant_record("acme/usage/-1"), StateKind::usage);
  EXPECT_EQ(kind_of_tenant_record("/note/gap.5"), StateKind::usage);
  EXPECT_EQ(kind_of_tenant_record("/note/round"), StateKind::nodes);
}

}  // namespace
}  // namespace muir::server
