#include "server/tenancy/quota/ip_quotas.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "server/metadata/image/metadata_changes.h"
#include "server/runtime/host_lookup.h"
#include "server/runtime/host_resolver.h"
#include "server/runtime/shard.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;

struct IpQuotasTest : ::testing::Test {
  static constexpr std::chrono::seconds kLookUpTimeout{2};
  static constexpr std::int32_t kUnlimited = INT32_MAX;

  ~IpQuotasTest() override {
    shard.stop();
    pass(kLookUpTimeout);
    EXPECT_EQ(shard.tasks().size(), 0U) << "the shard could not stop";
  }

  // A name without an entry in `addresses` times out.  An empty address is an unknown name.
  Task<ResolvedHost> look_up(std::string host) {
    ++look_ups[host];
    const auto known = addresses.find(host);
    if (known == addresses.end()) {
      co_await sleep_until(clock.now() + kLookUpTimeout);
      co_return ResolvedHost{.is_current = false};
    }
    ResolvedHost resolved;
    if (!known->second.empty()) resolved.addresses = addresses_of(known->second);
    co_return resolved;
  }

  void set(std::string_view host, std::optional<double> rate) {
    wire::ClientQuotaRecord record;
    auto& part = record.entity.emplace_back();
    part.entity_type = "ip";
    part.entity_name = host;
    record.key = "connection_creation_rate";
    record.remove = !rate;
    record.value = rate.value_or(0);
    MetadataChanges changes;
    ASSERT_TRUE(image.apply(record, changes));
    shard.run(update());
    pass(0s);
  }

  Task<bool> update() {
    quotas.update(image);
    co_return true;
  }

  void pass(std::chrono::seconds duration) {
    for (auto left = duration; left >= 0s; left -= 1s) {
      while (shard.run_turn()) continue;
      if (left > 0s) clock.advance(1s);
    }
  }

  ManualClock clock;
  Shard shard{ShardId{0}, "test", clock};
  std::map<std::string, std::string> addresses;
  std::map<std::string, int> look_ups;
  ClientQuotasImage image;
  IpConnectionRates rates;
  IpQuotas quotas{[this](const std::string& host) { return look_up(host); },
                  [this](IpConnectionRates next) { rates = std::move(next); }};
};

TEST_F(IpQuotasTest, AppliesAQuotaWhenTheNameServerRespondsAgain) {
  set("client", 5);
  pass(1min);
  EXPECT_EQ(rates.of("192.0.2.1"), kUnlimited);

  addresses["client"] = "192.0.2.1";
  pass(IpQuotas::kRetryInterval + kLookUpTimeout);

  EXPECT_EQ(rates.of("192.0.2.1"), 5);
  look_ups.clear();
  pass(1min);
  EXPECT_TRUE(look_ups.empty());
}

TEST_F(IpQuotasTest, ANameKeepsItsAddressWhileTheNameServerIsSilent) {
  addresses["client"] = "192.0.2.1";
  set("client", 5);
  addresses.clear();

  set("client", 6);
  pass(1min);

  EXPECT_EQ(rates.of("192.0.2.1"), 6);
}

TEST_F(IpQuotasTest, AnUnknownNameLimitsNoAddressAndIsNotLookedUpAgain) {
  addresses["client"] = "192.0.2.1";
  set("client", 5);
  addresses["client"] = "";

  set("client", 6);
  pass(1min);

  EXPECT_EQ(rates.of("192.0.2.1"), kUnlimited);
  EXPECT_EQ(look_ups["client"], 2);
}

TEST_F(IpQuotasTest, ARemovedQuotaIsNotLookedUpAgain) {
  set("client", 5);
  set("client", std::nullopt);
  addresses["client"] = "192.0.2.1";

  pass(1min);

  EXPECT_EQ(rates.of("192.0.2.1"), kUnlimited);
  EXPECT_EQ(look_ups["client"], 1);
}

TEST_F(IpQuotasTest, ManySilentNamesDelayTheQuotaOfAnAddressByOneLookUp) {
  for (int i = 0; i < 300; ++i) set(fmt::format("silent-{}", i), 1);
  pass(10s);

  set("192.0.2.1", 5);
  pass(kLookUpTimeout);

  EXPECT_EQ(rates.of("192.0.2.1"), 5);
  EXPECT_LE(look_ups.size(), 7U) << "one name at a time";
}

TEST_F(IpQuotasTest, FrequentChangesStarveNoName) {
  addresses["c"] = "192.0.2.3";
  for (const char* host : {"a", "b", "c", "d"}) set(host, 5);

  for (int rate = 1; rate <= 6; ++rate) {
    set("192.0.2.1", rate);
    pass(1s);
  }

  EXPECT_EQ(rates.of("192.0.2.3"), 5);
}

}  // namespace
}  // namespace muir::server
