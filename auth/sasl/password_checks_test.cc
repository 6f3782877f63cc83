#include "auth/sasl/password_checks.h"

#include <atomic>
#include <future>
#include <thread>

#include <gtest/gtest.h>

namespace muir::auth {
namespace {

using Check = PasswordChecks::Check;
using Kind = PasswordVerdict::Kind;

// A verifier that blocks until it is released, and then accepts the password "right".
struct HeldVerifier : ::testing::Test {
  std::promise<void> released;
  std::shared_ptr<std::atomic<int>> begun = std::make_shared<std::atomic<int>>(0);
  PasswordChecks::Verify verify = [count = begun, gate = released.get_future().share()](const UserPassword& login) {
    ++*count;
    gate.wait();
    return PasswordVerdict{login.password == "right" ? Kind::accepted : Kind::refused, {}};
  };
  std::optional<PasswordChecks> checks{std::in_place, verify,
                                       PasswordChecks::Limits{.threads_max = 1, .waiting_max = 1}};

  void until_begun() const {
    while (*begun == 0) std::this_thread::yield();
  }
  static Kind verdict_of(const Check& check) {
    while (!check.verdict()) std::this_thread::yield();
    return check.verdict()->kind;
  }
};

TEST_F(HeldVerifier, AFullQueueMakesTheVerifierUnavailable) {
  const Check running(*checks, {"a", "right"});
  until_begun();
  const Check waiting(*checks, {"b", "wrong"}), excess(*checks, {"c", "right"});
  EXPECT_EQ(excess.verdict().value().kind, Kind::unavailable);
  EXPECT_FALSE(running.verdict() || waiting.verdict());
  released.set_value();
  EXPECT_EQ(verdict_of(running), Kind::accepted);
  EXPECT_EQ(verdict_of(waiting), Kind::refused);
}

TEST_F(HeldVerifier, AWithdrawnCheckLeavesTheQueueAndIsNeverRun) {
  const Check running(*checks, {"a", "right"});
  until_begun();
  std::optional<Check> withdrawn(std::in_place, *checks, UserPassword{"b", "right"});
  withdrawn.reset();
  const Check next(*checks, {"c", "right"});
  released.set_value();
  EXPECT_EQ(verdict_of(next), Kind::accepted);
  EXPECT_EQ(*begun, 2);
}

TEST_F(HeldVerifier, TheDestructorDoesNotWaitForTheVerifier) {
  const Check running(*checks, {"a", "right"});
  until_begun();
  checks.reset();
  released.set_value();
  EXPECT_EQ(verdict_of(running), Kind::accepted);
}

}  // namespace
}  // namespace muir::auth
