#include "server/runtime/host_resolver.h"

#include <condition_variable>
#include <map>
#include <mutex>

#include <gtest/gtest.h>

#include "server/runtime/host_lookup.h"
#include "server/runtime/printed_address.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;

// Shared with the resolver's threads, which may outlive a test.
class FakeNameServer {
 public:
  enum class Mode { responds, fails, hangs };

  void set(const std::string& host, Mode mode, std::vector<std::string> addresses = {}) {
    const std::lock_guard lock(mutex_);
    names_[host] = {mode, std::move(addresses)};
    changed_.notify_all();
  }
  void end_hangs() {
    const std::lock_guard lock(mutex_);
    for (auto& [host, name] : names_) name.mode = Mode::fails;
    changed_.notify_all();
  }

  // Waits until there have been at least `count` look-ups, and returns their number.
  int look_ups(int count) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return look_ups_ >= count; });
    return look_ups_;
  }

  std::optional<std::vector<sockaddr_storage>> look_up(const std::string& host) {
    std::unique_lock lock(mutex_);
    ++look_ups_;
    changed_.notify_all();
    changed_.wait(lock, [&] { return names_[host].mode != Mode::hangs; });
    if (names_[host].mode == Mode::fails) return std::nullopt;
    std::vector<sockaddr_storage> found;
    for (const std::string& address : names_[host].addresses) found.push_back(addresses_of(address).front());
    return found;
  }

 private:
  struct Name {
    Mode mode = Mode::responds;
    std::vector<std::string> addresses;
  };

  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, Name> names_;
  int look_ups_ = 0;
};

using Mode = FakeNameServer::Mode;

struct HostResolverTest : ::testing::Test {
  ~HostResolverTest() override { server->end_hangs(); }

  HostResolver resolver_with(HostResolver::Settings settings) const {
    return {[names = server](const std::string& host) { return names->look_up(host); }, settings};
  }

  // Returns the addresses, and a question mark if they are not current.
  std::string resolve(HostResolver& with, const std::string& host, std::chrono::milliseconds timeout = 1min,
                      const bool* is_aborted = nullptr) {
    const ResolvedHost resolved = shard.run(with.resolve(host, pool, timeout, is_aborted));
    std::string text;
    for (const sockaddr_storage& address : resolved.addresses) text += printed_address(address) + " ";
    return text + (resolved.is_current ? "." : "?");
  }

  const std::shared_ptr<FakeNameServer> server = std::make_shared<FakeNameServer>();
  Shard shard{ShardId{0}, "test", system_clock()};
  Pool pool{0};
  HostResolver resolver = resolver_with({.result_lifetime = 0ms, .refresh_wait = 1min, .threads_max = 2});
};

TEST_F(HostResolverTest, FollowsAHostThatMovesOrIsRemoved) {
  server->set("a", Mode::responds, {"192.0.2.1"});
  EXPECT_EQ(resolve(resolver, "a"), "192.0.2.1 .");
  server->set("a", Mode::responds, {"192.0.2.2"});
  EXPECT_EQ(resolve(resolver, "a"), "192.0.2.2 .");
  server->set("a", Mode::responds);
  EXPECT_EQ(resolve(resolver, "a"), ".");
}

TEST_F(HostResolverTest, AHangingNameTakesOneThreadAndDelaysNoOtherName) {
  server->set("lost", Mode::hangs);
  server->set("a", Mode::responds, {"192.0.2.1"});
  for (int i = 0; i < 20; ++i) EXPECT_EQ(resolve(resolver, "lost", 1ms), "?");
  EXPECT_EQ(resolve(resolver, "a"), "192.0.2.1 .");
  EXPECT_EQ(server->look_ups(2), 2);
}

TEST_F(HostResolverTest, LimitsItsThreads) {
  for (const char* host : {"a", "b", "c", "d"}) {
    server->set(host, Mode::hangs);
    EXPECT_EQ(resolve(resolver, host, 1ms), "?");
  }
  EXPECT_EQ(server->look_ups(2), 2);
  server->end_hangs();
  EXPECT_EQ(server->look_ups(4), 4);
}

TEST_F(HostResolverTest, KeepsTheLastAddressesWhileTheNameServerFailsOrHangs) {
  HostResolver impatient = resolver_with({.result_lifetime = 0ms, .refresh_wait = 1ms});
  server->set("a", Mode::responds, {"192.0.2.1"});
  EXPECT_EQ(resolve(impatient, "a"), "192.0.2.1 .");
  server->set("a", Mode::fails);
  EXPECT_EQ(resolve(impatient, "a", 24h), "192.0.2.1 ?");
  server->set("a", Mode::hangs);
  EXPECT_EQ(resolve(impatient, "a", 24h), "192.0.2.1 ?");
}

TEST_F(HostResolverTest, EndsAnAbortedWait) {
  server->set("lost", Mode::hangs);
  const bool is_aborted = true;
  EXPECT_EQ(resolve(resolver, "lost", 24h, &is_aborted), "?");
}

TEST_F(HostResolverTest, PutsASilentAddressLast) {
  server->set("a", Mode::responds, {"192.0.2.1", "192.0.2.2"});
  EXPECT_EQ(resolve(resolver, "a"), "192.0.2.1 192.0.2.2 .");
  resolver.note_silent("a", addresses_of("192.0.2.1").front());
  EXPECT_EQ(resolve(resolver, "a"), "192.0.2.2 192.0.2.1 .");
}

TEST_F(HostResolverTest, UsesARecentResultUntilThereAreTooManyNames) {
  HostResolver small = resolver_with({.result_lifetime = 24h, .names_max = 2});
  for (const char* host : {"a", "b", "a", "b"}) resolve(small, host);
  EXPECT_EQ(server->look_ups(2), 2);
  for (const char* host : {"c", "a"}) resolve(small, host);
  EXPECT_EQ(server->look_ups(4), 4);
}

}  // namespace
}  // namespace muir::server
