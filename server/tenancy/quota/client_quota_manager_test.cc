#include "server/tenancy/quota/client_quota_manager.h"

#include <functional>
#include <optional>

#include <gtest/gtest.h>

#include "server/runtime/pool.h"
#include "server/tenancy/quota/tenant_scheduler.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

// Runs three shards in turns on the test's thread, with clients on each of them.
class ClientQuotaManagerTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kShards = 3;

  ClientQuotaManagerTest() {
    for (std::size_t i = 0; i < kShards; ++i) {
      shards.push_back(std::make_unique<Shard>(ShardId{static_cast<std::uint32_t>(i)}, "test", clock));
      all.push_back(shards.back().get());
    }
    manager.emplace(all, pool, ClientQuotaManager::Settings{},
                    [this](IpConnectionRates rates) { ip_rates = std::move(rates); });
  }

  // Runs `work` as a task of one shard, and runs all shards until it has ended.
  void on(std::size_t shard, const std::function<Task<void>()>& work) {
    struct Start final : Message {
      std::function<void()> begin;
      void run() override { begin(); }
    } start;
    bool has_ended = false;
    start.begin = [&] { all[shard]->tasks().spawn("test", drive(work, has_ended)); };
    all[shard]->send(start);
    for (int i = 0; i < 1000 && !has_ended; ++i) {
      for (Shard* one : all) one->run_turn();
    }
    ASSERT_TRUE(has_ended);
  }

  static Task<void> drive(const std::function<Task<void>()>& work, bool& has_ended) {
    co_await work();
    has_ended = true;
  }

  void set(std::vector<std::pair<std::string_view, std::optional<std::string_view>>> entity, std::string_view key,
           std::optional<double> value) {
    wire::ClientQuotaRecord record;
    for (const auto& [type, name] : entity) {
      auto& part = record.entity.emplace_back();
      part.entity_type = type;
      part.entity_name = name;
    }
    record.key = key;
    record.remove = !value;
    record.value = value.value_or(0);
    MetadataChanges changes;
    ASSERT_TRUE(image->client_quotas.apply(record, changes));
    publish(changes);
  }

  void publish(const MetadataChanges& changes) {
    const auto published = std::make_shared<const MetadataImage>(*image);
    on(0, [&] { return manager->apply(published, changes); });
  }

  // One connection of a client, on one shard.
  struct Client {
    std::size_t shard;
    std::string user;
    std::string client_id;
    std::shared_ptr<ClientThrottle> throttle;
    std::shared_ptr<const Tenant> tenant{};
    std::uint64_t version = 1;  // The version of the TenantSet.
  };

  // Returns a tenant with the client quotas that the cluster has now.
  std::shared_ptr<const Tenant> tenant(TenantLimits limits = {},
                                       std::shared_ptr<TenantUsage> usage = std::make_shared<TenantUsage>()) const {
    TenantSettings settings;
    settings.name = settings.secret = "acme";
    settings.limits = limits;
    return std::make_shared<const Tenant>(Tenant::Parts{settings, std::make_shared<const MetadataImage>(*image),
                                                        std::make_shared<const NodeNumbers>(), std::move(usage)});
  }

  std::int64_t produce(Client& client, double bytes) {
    std::int64_t throttle_ms = 0;
    on(client.shard, [&] { return produce_there(client, bytes, throttle_ms); });
    return throttle_ms;
  }

  Task<void> produce_there(Client& client, double bytes, std::int64_t& throttle_ms) {
    ClientThrottle* throttle =
        client.tenant ? manager->attend(client.throttle, client.tenant, client.version, client.user, client.client_id)
                      : manager->attend(client.throttle, client.user, client.client_id);
    if (throttle != nullptr && throttle->produce()) throttle_ms = co_await throttle->produce().record(bytes);
  }

  ManualClock clock;
  Pool pool{1};
  std::vector<std::unique_ptr<Shard>> shards;
  std::vector<Shard*> all;
  std::shared_ptr<MetadataImage> image = std::make_shared<MetadataImage>();
  IpConnectionRates ip_rates;
  std::optional<ClientQuotaManager> manager;
};

TEST_F(ClientQuotaManagerTest, LimitsNoClientWithoutQuotas) {
  Client client{0, "u", "c", {}};
  EXPECT_EQ(produce(client, 1e12), 0);
  EXPECT_EQ(client.throttle, nullptr);
}

TEST_F(ClientQuotaManagerTest, SharesAQuotaBetweenAllConnectionsOfAnEntity) {
  set({{"user", "u"}}, "producer_byte_rate", 1000);
  Client clients[] = {{0, "u", "a", {}}, {1, "u", "b", {}}, {2, "u", "c", {}}, {1, "u", "d", {}}};
  for (int round = 0; round < 2; ++round) {
    for (Client& client : clients) EXPECT_EQ(produce(client, 1200), 0);
  }
  // The clients have used 9,600 of the 10,000 bytes that the windows allow; the next request may come from any of them.
  EXPECT_EQ(produce(clients[0], 300), 0);
  for (Client& client : clients) EXPECT_GT(produce(client, 500), 0) << client.client_id;
}

TEST_F(ClientQuotaManagerTest, GivesEachUserItsOwnDefaultQuota) {
  set({{"user", std::nullopt}}, "producer_byte_rate", 1000);
  Client greedy{0, "greedy", "c", {}};
  Client modest{0, "modest", "c", {}};
  EXPECT_GT(produce(greedy, 20'000), 0);
  EXPECT_EQ(produce(modest, 5'000), 0);
}

TEST_F(ClientQuotaManagerTest, AppliesChangesToOpenConnections) {
  Client client{1, "u", "c", {}};
  set({{"client-id", "c"}}, "producer_byte_rate", 1e9);
  EXPECT_EQ(produce(client, 20'000), 0);
  set({{"client-id", "c"}}, "producer_byte_rate", 1000);
  EXPECT_GT(produce(client, 20'000), 0);
  set({{"client-id", "c"}}, "producer_byte_rate", std::nullopt);
  EXPECT_EQ(produce(client, 1e9), 0);
}

TEST_F(ClientQuotaManagerTest, UsesTheClientIdOfTheCurrentRequest) {
  set({{"client-id", "slow"}}, "producer_byte_rate", 1000);
  Client client{2, "u", "fast", {}};
  EXPECT_EQ(produce(client, 1e6), 0);
  client.client_id = "slow";
  EXPECT_GT(produce(client, 1e6), 0);
}

TEST_F(ClientQuotaManagerTest, AppliesTheQuotasOfASnapshot) {
  MetadataChanges record_only;
  wire::ClientQuotaRecord record;
  record.entity.emplace_back().entity_type = "user";
  record.entity.back().entity_name = "u";
  record.key = "producer_byte_rate";
  record.value = 1000;
  ASSERT_TRUE(image->client_quotas.apply(record, record_only));
  MetadataChanges snapshot;
  snapshot.is_snapshot = true;
  publish(snapshot);
  Client client{0, "u", "c", {}};
  EXPECT_GT(produce(client, 20'000), 0);
}

TEST_F(ClientQuotaManagerTest, KeepsQuotasWhenOthersChange) {
  set({{"user", "u"}}, "producer_byte_rate", 1000);
  set({{"user", "u"}}, "consumer_byte_rate", 1000);
  set({{"user", "v"}, {"client-id", "c"}}, "producer_byte_rate", 1000);
  set({{"user", "v"}, {"client-id", "c"}}, "producer_byte_rate", std::nullopt);
  set({{"user", "u"}}, "consumer_byte_rate", std::nullopt);
  Client limited{0, "u", "c", {}};
  Client unlimited{0, "v", "c", {}};
  EXPECT_GT(produce(limited, 20'000), 0);
  EXPECT_EQ(produce(unlimited, 1e9), 0);
}

// The quotas are set in the reverse order of Kafka's precedence.
TEST_F(ClientQuotaManagerTest, PrefersTheQuotaOfTheMoreSpecificEntity) {
  using Entity = std::vector<std::pair<std::string_view, std::optional<std::string_view>>>;
  const std::optional<std::string_view> any;
  const Entity entities[] = {{{"client-id", any}},
                             {{"client-id", "c"}},
                             {{"user", any}},
                             {{"user", any}, {"client-id", any}},
                             {{"user", any}, {"client-id", "c"}},
                             {{"user", "u"}},
                             {{"user", "u"}, {"client-id", any}},
                             {{"user", "u"}, {"client-id", "c"}}};
  Client client{1, "u", "c", {}};
  double bound = 1000;
  for (const Entity& entity : entities) {
    set(entity, "producer_byte_rate", ++bound);
    produce(client, 0);
    ASSERT_NE(client.throttle, nullptr);
    EXPECT_EQ(client.throttle->produce().bound, bound);
  }
}

// Leases let through at most a hundredth of a second's quota, for any number of connections and shards and any request
// size.
TEST_F(ClientQuotaManagerTest, EnforcesQuotasForSmallRequestsOnManyShards) {
  constexpr double kBound = 100'000;
  set({{"user", "u"}}, "producer_byte_rate", kBound);
  std::vector<Client> clients;
  for (std::size_t i = 0; i < 9; ++i) clients.push_back({i % kShards, "u", "c", {}});
  std::vector<std::int64_t> free_at(clients.size());
  double total = 0;
  constexpr std::int64_t kRunMs = 60'000;
  for (std::int64_t now = 0; now < kRunMs; now += 5, clock.advance(milliseconds(5))) {
    for (std::size_t i = 0; i < clients.size(); ++i) {
      if (free_at[i] > now) continue;
      total += 100;
      free_at[i] = now + produce(clients[i], 100);
    }
  }
  EXPECT_LE(total, kBound * (kRunMs / 1000 + 11.5));
  EXPECT_GE(total, kBound * (kRunMs / 1000) * 0.9);
}

// A client that reconnects all the time must not get a new lease each time.
TEST_F(ClientQuotaManagerTest, CountsTheRequestsOfShortConnections) {
  set({{"user", "u"}}, "producer_byte_rate", 100'000);
  std::int64_t throttled = 0;
  for (int i = 0; i < 40'000 && throttled == 0; ++i) {
    Client client{static_cast<std::size_t>(i) % kShards, "u", "c", {}};
    throttled = produce(client, 100);
  }
  EXPECT_GT(throttled, 0);
}

TEST_F(ClientQuotaManagerTest, DoesNotApplyTheQuotasOfTheOperatorToATenant) {
  Client client{0, "u", "c", {}, tenant()};
  set({{"user", "u"}}, "producer_byte_rate", 1000);
  EXPECT_EQ(produce(client, 1e9), 0);
  EXPECT_TRUE(client.throttle->is_unlimited_in(client.tenant.get()));
}

TEST_F(ClientQuotaManagerTest, SharesASensorOnlyWithinATenant) {
  set({{"user", "u"}}, "producer_byte_rate", 1000);
  Client flooding{0, "u", "c", {}, tenant()};
  Client colleague{1, "u", "c", {}, flooding.tenant};
  Client neighbour{1, "u", "c", {}, tenant()};
  Client of_operator{1, "u", "c", {}};
  EXPECT_GT(produce(flooding, 1e9), 0);
  EXPECT_GT(produce(colleague, 100), 0);
  EXPECT_EQ(produce(neighbour, 100), 0);
  EXPECT_EQ(produce(of_operator, 100), 0);
}

TEST_F(ClientQuotaManagerTest, LimitsTheSensorsOfEachTenant) {
  set({{"client-id", std::nullopt}}, "producer_byte_rate", 1000);
  Client client{0, "u", "", {}, tenant()};
  for (std::size_t i = 0; i <= TenantBudget::kEntitiesMax; ++i) {
    client.client_id = std::to_string(i);
    produce(client, 1e9);
  }
  client.client_id = "new";
  EXPECT_GT(produce(client, 100), 0) << "it shares the sensor of all who found no room";
  Client neighbour{0, "u", "new", {}, tenant()};
  EXPECT_EQ(produce(neighbour, 100), 0);
}

TEST_F(ClientQuotaManagerTest, KeepsOneBudgetWithTheNewestLimitsForAllShards) {
  TenantLimits before, after;
  before.produce_bytes_per_second = 1000;
  after.produce_bytes_per_second = 2000;
  Client early{0, "u", "c", {}, tenant(before)};
  Client late{1, "other", "c", {}, early.tenant};
  produce(early, 0);
  const TenantBudget& budget = early.throttle->tenant_share()->budget();
  EXPECT_EQ(budget.produce.rate(), 1000);

  early.tenant = tenant(after, early.tenant->usage());
  early.version = 2;
  produce(early, 0);
  produce(late, 0);
  EXPECT_EQ(&late.throttle->tenant_share()->budget(), &budget);
  EXPECT_EQ(budget.produce.rate(), 2000);
}

TEST_F(ClientQuotaManagerTest, AppliesConnectionRatesOfAddresses) {
  set({{"ip", "10.0.0.1"}}, "connection_creation_rate", 5);
  set({{"ip", std::nullopt}}, "connection_creation_rate", 50);
  EXPECT_EQ(ip_rates.of("10.0.0.1"), 5);
  EXPECT_EQ(ip_rates.of("10.0.0.2"), 50);
  set({{"user", "u"}}, "producer_byte_rate", 1000);
  set({{"user", "u"}}, "producer_byte_rate", std::nullopt);
  EXPECT_EQ(ip_rates.of("10.0.0.1"), 5);
  set({{"ip", std::nullopt}}, "connection_creation_rate", std::nullopt);
  EXPECT_EQ(ip_rates.of("10.0.0.2"), INT32_MAX);
  Client client{0, "u", "c", {}};
  EXPECT_EQ(produce(client, 1e12), 0);
  EXPECT_EQ(client.throttle, nullptr) << "IP quotas do not apply to requests";
}

}  // namespace
}  // namespace muir::server
