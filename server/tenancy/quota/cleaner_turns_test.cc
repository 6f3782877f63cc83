#include "server/tenancy/quota/cleaner_turns.h"

#include <gtest/gtest.h>

#include "server/metadata/image/metadata_image.h"
#include "server/tenancy/tenant/tenant_cache.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;

struct CleanerTurnsTest : ::testing::Test {
  static Task<bool> as_task(std::function<void()> steps) {
    steps();
    co_return true;
  }

  std::shared_ptr<const Tenant> tenant(const std::string& name, std::optional<std::int64_t> cpu_percent) const {
    TenantSettings settings{.name = name, .secret = name};
    settings.limits.cpu_percent = cpu_percent;
    return std::make_shared<const Tenant>(
        Tenant::Parts{settings, std::make_shared<MetadataImage>(), std::make_shared<NodeNumbers>(), usage});
  }

  void with_tenants(const std::function<void()>& steps) {
    const TenantSet::Tenants all{{"free", tenant("free", std::nullopt)}, {"small", tenant("small", 10)}};
    shard.run(as_task([&] { cache.publish(std::make_shared<const TenantSet>(all)); }));
    turns.serve_tenants(cache);
    shard.run(as_task(steps));
  }

  Shard shard{ShardId{0}, "test", system_clock()};
  TenantCache cache{1, {}};
  std::shared_ptr<TenantUsage> usage = std::make_shared<TenantUsage>();
  CleanerTurns turns;
  Instant now{1h};
};

TEST_F(CleanerTurnsTest, PutsTheTenantThatWasServedLastBehindTheOthers) {
  with_tenants([this] {
    turns.count("free__a", 1s, now);
    EXPECT_LT(turns.place_of("orders", now).value(), turns.place_of("free__b", now).value());
    now += 1s;
    turns.count("orders", 1s, now);
    EXPECT_GT(turns.place_of("orders", now).value(), turns.place_of("free__b", now).value());
    EXPECT_EQ(usage->cpu_microseconds, 1'000'000);
  });
}

TEST_F(CleanerTurnsTest, PausesATenantWithALimit) {
  with_tenants([this] {
    turns.count("small__a", 1s, now + 1s);
    turns.count("small__a", 1s, now + 2s);
    turns.reset_order(now + 3s);
    EXPECT_FALSE(turns.place_of("small__b", now + 19s));
    EXPECT_TRUE(turns.place_of("free__a", now + 19s));
    EXPECT_TRUE(turns.place_of("small__b", now + 20s));
  });
}

}  // namespace
}  // namespace muir::server
