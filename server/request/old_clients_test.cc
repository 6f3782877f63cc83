#include "server/request/old_clients.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using namespace std::chrono_literals;

OldClients::Use fetch_of(const std::string& client_id) { return {client_id, "ann", "10.0.0.1", "FETCH", 2}; }

TEST(OldClients, AUseIsNewsOnceAnHourAndIsCountedEachTime) {
  OldClients clients;
  EXPECT_TRUE(clients.add("", "", fetch_of("a"), Instant{}));
  EXPECT_FALSE(clients.add("", "", fetch_of("a"), Instant{} + 59min));
  EXPECT_TRUE(clients.add("", "", fetch_of("a"), Instant{} + 61min));

  EXPECT_EQ(clients.counts(Instant{} + 2h).at(0).requests.at({"FETCH", 2}), 3u);
  EXPECT_TRUE(clients.counts(Instant{} + 2h + OldClients::kLifetime).empty());
}

TEST(OldClients, ATenantWithManyClientIdsDisplacesOnlyItsOwn) {
  OldClients clients;
  const std::string quiet = "quiet-id", busy = "busy-id";
  clients.add(quiet, "quiet", fetch_of("a"), Instant{});
  for (int i = 0; i < 1000; ++i) clients.add(busy, "busy", fetch_of(std::to_string(i)), Instant{} + i * 1s);

  const auto of_busy = clients.uses(&busy, Instant{} + 1h);
  ASSERT_EQ(of_busy.size(), 1u);
  EXPECT_EQ(of_busy[0].last_uses.size(), OldClients::kUsesOfTenantMax);
  EXPECT_TRUE(of_busy[0].last_uses.contains(fetch_of("999")));
  EXPECT_EQ(clients.uses(&quiet, Instant{} + 1h).at(0).last_uses.size(), 1u);
}

}  // namespace
}  // namespace muir::server
