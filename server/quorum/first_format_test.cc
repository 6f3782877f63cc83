#include "server/quorum/first_format.h"

#include <gtest/gtest.h>

#include "storage/disk/faulty_disk_testing.h"
#include "storage/log/meta_properties.h"

namespace muir::server {
namespace {

class FirstFormat : public testing::Test {
 protected:
  FirstFormat() {
    config_.node_id = NodeId{1};
    config_.is_broker = config_.is_controller = true;
    config_.log_dirs = {"/data/d1", "/data/d2"};
    config_.metadata_log_dir = "/data/d1";
    config_.controller_listener_names = {"CONTROLLER"};
    config_.advertised_controller_listeners = {{"CONTROLLER", SecurityProtocol::PLAINTEXT, "127.0.0.1", 20401}};
  }

  ConfigResult<std::optional<std::string>> format() { return format_before_first_start(disk_, config_, clock_); }
  std::optional<storage::MetaProperties> properties(const std::string& directory) {
    return *storage::read_meta_properties(disk_, directory).run_inline();
  }
  void add_file(const std::string& path) { disk_.put(path, OwnedBytes(1)); }

  BrokerConfig config_;
  storage::FaultyDisk disk_;
  ManualClock clock_;
};

TEST_F(FirstFormat, MakesANewClusterInEmptyDirectories) {
  ASSERT_TRUE(disk_.create_directory("/data/d1/lost+found").get());

  const auto cluster = format();

  ASSERT_TRUE(cluster && *cluster);
  EXPECT_EQ(properties("/data/d1")->cluster_id, **cluster);
  EXPECT_EQ(properties("/data/d2")->cluster_id, **cluster);
  EXPECT_TRUE(disk_.exists("/data/d1/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint"));
}

TEST_F(FirstFormat, TakesTheIdThatANewClusterIsToHave) {
  const auto cluster = format_before_first_start(disk_, config_, clock_, {.id = "4L6g3nShT-eMCtK--X86sw"});

  ASSERT_TRUE(cluster && *cluster) << cluster.error().message;
  EXPECT_EQ(**cluster, "4L6g3nShT-eMCtK--X86sw");
  EXPECT_EQ(properties("/data/d2")->cluster_id, **cluster);
}

TEST_F(FirstFormat, LeavesFormattedDirectoriesAsTheyAre) {
  ASSERT_TRUE(format());
  add_file("/data/d1/orders-0/00000000000000000000.log");
  const auto before = properties("/data/d1");

  const auto again = format();

  ASSERT_TRUE(again);
  EXPECT_FALSE(*again);
  EXPECT_EQ(properties("/data/d1"), before);
}

TEST_F(FirstFormat, RefusesADirectoryWithData) {
  ASSERT_TRUE(disk_.create_directory("/data/d1/orders-0").get());

  const auto refused = format();

  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message.find("there is data in /data/d1"), std::string::npos) << refused.error().message;
  EXPECT_FALSE(properties("/data/d1") || properties("/data/d2"));
}

// An empty directory next to one in use is a disk that is not mounted, or a new one.
TEST_F(FirstFormat, RefusesAnEmptyDirectoryOfAClusterInUse) {
  ASSERT_TRUE(format());
  ASSERT_TRUE(disk_.remove("/data/d1/meta.properties").get());
  ASSERT_TRUE(disk_.create_directory("/data/d2/orders-0").get());

  const auto refused = format();

  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.starts_with("No readable meta.properties files found in /data/d1"));
  EXPECT_FALSE(properties("/data/d1"));
}

TEST_F(FirstFormat, RefusesAMetadataLogWithoutMetaProperties) {
  ASSERT_TRUE(format());
  ASSERT_TRUE(disk_.remove("/data/d1/meta.properties").get());
  add_file("/data/d1/__cluster_metadata-0/00000000000000000000.log");

  EXPECT_FALSE(format());
  EXPECT_FALSE(properties("/data/d1"));
}

TEST_F(FirstFormat, NeedsNoVotersIfTheConfigurationNamesThem) {
  config_.controller_quorum_voters = {{1, "127.0.0.1", 20401}};

  const auto cluster = format();

  ASSERT_TRUE(cluster) << cluster.error().message;
  EXPECT_FALSE(disk_.exists("/data/d1/__cluster_metadata-0"));
}

TEST_F(FirstFormat, CreatesNoQuorumBesideThatOfOtherControllers) {
  config_.controller_quorum_bootstrap_servers.resize(3);

  const auto cluster = format_before_first_start(disk_, config_, clock_, {.id = "4L6g3nShT-eMCtK--X86sw"});

  ASSERT_FALSE(cluster);
  EXPECT_NE(cluster.error().message.find("--no-initial-controllers"), std::string::npos);
  EXPECT_FALSE(properties("/data/d1"));
}

TEST_F(FirstFormat, FormatsABrokerOfADynamicQuorumIfTheClusterIdIsGiven) {
  config_.is_controller = false;
  config_.controller_quorum_bootstrap_servers.resize(3);
  ASSERT_FALSE(format());

  ASSERT_TRUE(format_before_first_start(disk_, config_, clock_, {.id = "4L6g3nShT-eMCtK--X86sw"}));

  EXPECT_EQ(properties("/data/d1")->cluster_id, "4L6g3nShT-eMCtK--X86sw");
}

TEST_F(FirstFormat, CompletesAFormatThatACrashInterrupted) {
  bool is_complete = false;
  for (std::uint64_t fail_at = 0; !is_complete; ++fail_at) {
    ASSERT_LT(fail_at, 200u);
    storage::FaultyDisk disk{fail_at};
    disk.fail_from(fail_at);
    is_complete = format_before_first_start(disk, config_, clock_).has_value();
    disk.heal();
    disk.crash();

    const auto cluster = format_before_first_start(disk, config_, clock_);

    ASSERT_TRUE(cluster) << "operation " << fail_at << ": " << cluster.error().message;
    const auto first = storage::read_meta_properties(disk, "/data/d1").run_inline();
    const auto second = storage::read_meta_properties(disk, "/data/d2").run_inline();
    ASSERT_TRUE(first && *first && second && *second) << "operation " << fail_at;
    EXPECT_EQ((*first)->cluster_id, (*second)->cluster_id) << "operation " << fail_at;
  }
}

}  // namespace
}  // namespace muir::server
