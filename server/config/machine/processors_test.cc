#include "server/config/machine/processors.h"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>
#include <sched.h>
#include <unistd.h>

namespace muir::server {
namespace {

constexpr unsigned kOfTheMachine = 64;

struct Processors : ::testing::Test {
  std::filesystem::path root =
      std::filesystem::path(::testing::TempDir()) / ("processors." + std::to_string(::getpid()));
  void TearDown() override { std::filesystem::remove_all(root); }
  void write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories((root / path).parent_path());
    std::ofstream(root / path) << text;
  }
  unsigned count() { return processors_of_quota(root.string(), kOfTheMachine); }
};

TEST_F(Processors, AreThoseOfTheMachineWithoutAQuota) {
  EXPECT_EQ(count(), kOfTheMachine) << "no control groups at all";
  write("proc/self/cgroup", "0::/muir\n");
  write("sys/fs/cgroup/muir/cpu.max", "max 100000\n");
  EXPECT_EQ(count(), kOfTheMachine);
}

TEST_F(Processors, FollowTheQuotaRoundedUp) {
  write("proc/self/cgroup", "0::/muir\n");
  for (const auto& [quota, expected] : {std::pair{"200000 100000", 2U}, {"250000 100000", 3U}, {"1000 100000", 1U}}) {
    write("sys/fs/cgroup/muir/cpu.max", quota);
    EXPECT_EQ(count(), expected) << quota;
  }
}

TEST_F(Processors, FollowTheLeastQuotaOfNestedGroups) {
  write("proc/self/cgroup", "0::/kubepods/pod1/muir\n");
  write("sys/fs/cgroup/kubepods/pod1/muir/cpu.max", "max 100000\n");
  write("sys/fs/cgroup/kubepods/pod1/cpu.max", "400000 100000\n");
  write("sys/fs/cgroup/kubepods/cpu.max", "3200000 100000\n");
  EXPECT_EQ(count(), 4U);
}

TEST_F(Processors, FollowTheQuotaThatAContainerSeesAsItsRoot) {
  write("proc/self/cgroup", "0::/system.slice/docker-1.scope\n");  // A path of the host, which is not mounted here.
  write("sys/fs/cgroup/cpu.max", "150000 100000\n");
  EXPECT_EQ(count(), 2U);
}

TEST_F(Processors, FollowAQuotaOfVersionOne) {
  write("proc/self/cgroup", "5:cpuset:/\n4:cpu,cpuacct:/docker/1\n0::/\n");
  write("sys/fs/cgroup/cpu,cpuacct/docker/1/cpu.cfs_quota_us", "-1\n");
  write("sys/fs/cgroup/cpu,cpuacct/docker/1/cpu.cfs_period_us", "100000\n");
  EXPECT_EQ(count(), kOfTheMachine);
  write("sys/fs/cgroup/cpu,cpuacct/docker/cpu.cfs_quota_us", "50000\n");
  write("sys/fs/cgroup/cpu,cpuacct/docker/cpu.cfs_period_us", "25000\n");
  EXPECT_EQ(count(), 2U);
}

TEST_F(Processors, WorkOnlyAsFarAsMemoryHasRoom) {
  constexpr std::int64_t kMiB = 1 << 20;
  EXPECT_EQ(processors_for_memory(192, 100 * kMiB), 1U);
  EXPECT_EQ(processors_for_memory(192, 256 * kMiB), 2U);
  EXPECT_EQ(processors_for_memory(192, 2048 * kMiB), 9U);
  EXPECT_EQ(processors_for_memory(192, 65'536 * kMiB), 192U);
  EXPECT_EQ(processors_for_memory(1, 65'536 * kMiB), 1U);
}

TEST_F(Processors, AreNeverMoreThanThoseThatTheProcessMayRunOn) {
  cpu_set_t allowed;
  ASSERT_EQ(::sched_getaffinity(0, sizeof allowed, &allowed), 0);
  EXPECT_GE(usable_processors(), 1U);
  EXPECT_LE(usable_processors(), static_cast<unsigned>(CPU_COUNT(&allowed)));
}

}  // namespace
}  // namespace muir::server
