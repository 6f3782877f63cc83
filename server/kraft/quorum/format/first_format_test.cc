#include "server/kraft/quorum/format/first_format.h"

#include <gmock/gmock.h>

#include "storage/disk/faulty_disk_testing.h"
#include "storage/log/files/meta_properties.h"

namespace muir::server {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr const char* kId = "4L6g3nShT-eMCtK--X86sw";
const QuorumAddress kOwn{-1, "127.0.0.1", 20401}, kOther{-1, "127.0.0.1", 20402};

class FirstStart : public ::testing::Test {
 protected:
  FirstStart() {
    config_.node_id = NodeId{1};
    config_.is_broker = config_.is_controller = true;
    config_.log_dirs = {"/data/d1", "/data/d2"};
    config_.metadata_log_dir = "/data/d1";
    config_.controller_listener_names = {"CONTROLLER"};
    config_.advertised_controller_listeners = {{"CONTROLLER", SecurityProtocol::PLAINTEXT, "127.0.0.1", 20401}};
    config_.controller_listeners = config_.advertised_controller_listeners;
    config_.controller_quorum_bootstrap_servers = {kOwn};
  }

  ConfigResult<std::optional<FirstFormat>> format(const NewCluster& cluster = {}) {
    return format_before_first_start(disk_, config_, clock_, cluster);
  }
  // Returns the error message, and checks that nothing was written.
  std::string refusal(const NewCluster& cluster = {}) {
    const auto refused = format(cluster);
    EXPECT_FALSE(properties("/data/d1") || properties("/data/d2"));
    std::string message = refused ? "" : refused.error().message;
    EXPECT_THAT(message, Not(HasSubstr("--standalone")));
    return message;
  }
  bool has_voters() { return disk_.exists("/data/d1/__cluster_metadata-0"); }
  std::optional<storage::MetaProperties> properties(const std::string& directory) {
    return *storage::read_meta_properties(disk_, directory).run_inline();
  }
  void add_file(const std::string& path) { disk_.put(path, OwnedBytes(1)); }

  BrokerConfig config_;
  storage::FaultyDisk disk_;
  ManualClock clock_;
};

TEST_F(FirstStart, MakesANewClusterInEmptyDirectories) {
  ASSERT_TRUE(disk_.create_directory("/data/d1/lost+found").get());

  const auto cluster = format();

  ASSERT_TRUE(cluster && *cluster);
  EXPECT_EQ(properties("/data/d1")->cluster_id, (*cluster)->cluster_id);
  EXPECT_EQ(properties("/data/d2")->cluster_id, (*cluster)->cluster_id);
  EXPECT_TRUE(disk_.exists("/data/d1/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint"));
}

TEST_F(FirstStart, TakesTheIdThatANewClusterIsToHave) {
  const auto cluster = format_before_first_start(disk_, config_, clock_, {.id = "4L6g3nShT-eMCtK--X86sw"});

  ASSERT_TRUE(cluster && *cluster) << cluster.error().message;
  EXPECT_EQ((*cluster)->cluster_id, "4L6g3nShT-eMCtK--X86sw");
  EXPECT_EQ(properties("/data/d2")->cluster_id, (*cluster)->cluster_id);
}

TEST_F(FirstStart, LeavesFormattedDirectoriesAsTheyAre) {
  ASSERT_TRUE(format());
  add_file("/data/d1/orders-0/00000000000000000000.log");
  const auto before = properties("/data/d1");

  const auto again = format();

  ASSERT_TRUE(again);
  EXPECT_FALSE(*again);
  EXPECT_EQ(properties("/data/d1"), before);
}

TEST_F(FirstStart, RefusesADirectoryWithData) {
  ASSERT_TRUE(disk_.create_directory("/data/d1/orders-0").get());

  const auto refused = format();

  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message.find("there is data in /data/d1"), std::string::npos) << refused.error().message;
  EXPECT_FALSE(properties("/data/d1") || properties("/data/d2"));
}

// An empty directory next to one in use is a disk that is not mounted, or a new one.
TEST_F(FirstStart, RefusesAnEmptyDirectoryOfAClusterInUse) {
  ASSERT_TRUE(format());
  ASSERT_TRUE(disk_.remove("/data/d1/meta.properties").get());
  ASSERT_TRUE(disk_.create_directory("/data/d2/orders-0").get());

  const auto refused = format();

  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.starts_with("No readable meta.properties files found in /data/d1"));
  EXPECT_FALSE(properties("/data/d1"));
}

TEST_F(FirstStart, RefusesAMetadataLogWithoutMetaProperties) {
  ASSERT_TRUE(format());
  ASSERT_TRUE(disk_.remove("/data/d1/meta.properties").get());
  add_file("/data/d1/__cluster_metadata-0/00000000000000000000.log");

  EXPECT_FALSE(format());
  EXPECT_FALSE(properties("/data/d1"));
}

TEST_F(FirstStart, NeedsNoVotersIfTheConfigurationNamesThem) {
  config_.controller_quorum_voters = {{1, "127.0.0.1", 20401}};

  const auto cluster = format();

  ASSERT_TRUE(cluster) << cluster.error().message;
  EXPECT_FALSE(disk_.exists("/data/d1/__cluster_metadata-0"));
}

TEST_F(FirstStart, CreatesNoQuorumBesideThatOfOtherControllers) {
  config_.controller_quorum_bootstrap_servers = {kOwn, kOther};

  const auto cluster = format_before_first_start(disk_, config_, clock_, {.id = "4L6g3nShT-eMCtK--X86sw"});

  ASSERT_FALSE(cluster);
  EXPECT_NE(cluster.error().message.find("--no-initial-controllers"), std::string::npos);
  EXPECT_FALSE(properties("/data/d1"));
}

TEST_F(FirstStart, FormatsABrokerOfADynamicQuorumIfTheClusterIdIsGiven) {
  config_.is_controller = false;
  config_.controller_quorum_bootstrap_servers.resize(3);
  ASSERT_FALSE(format());

  ASSERT_TRUE(format_before_first_start(disk_, config_, clock_, {.id = "4L6g3nShT-eMCtK--X86sw"}));

  EXPECT_EQ(properties("/data/d1")->cluster_id, "4L6g3nShT-eMCtK--X86sw");
}

TEST_F(FirstStart, JoinsTheQuorumOfTheOnlyBootstrapServer) {
  config_.controller_quorum_bootstrap_servers = {kOther};
  EXPECT_THAT(refusal(), HasSubstr("needs the id of its cluster"));

  const auto done = format({.id = kId});

  ASSERT_TRUE(done) << done.error().message;
  EXPECT_TRUE((*done)->must_join);
  EXPECT_FALSE(has_voters());
}

TEST_F(FirstStart, JoinsBesideSeveralControllersIfItIsToldTo) {
  config_.controller_quorum_bootstrap_servers = {kOwn, kOther};
  config_.controller_quorum_auto_join_enable = true;

  ASSERT_TRUE(format({.id = kId}));

  EXPECT_FALSE(has_voters());
}

// It may be the first controller of a cluster, with a new disk.
TEST_F(FirstStart, CreatesNoQuorumIfItIsToJoinOne) {
  config_.controller_quorum_auto_join_enable = true;
  EXPECT_THAT(refusal({.id = kId}), HasSubstr("names only this node"));
}

TEST_F(FirstStart, InventsNoIdForANodeOfALargerCluster) {
  config_.is_broker = false;
  EXPECT_THAT(refusal(), HasSubstr("it is no broker"));
  config_.is_broker = true;
  config_.controller_quorum_voters = {{1, "127.0.0.1", 20401}, {2, "127.0.0.1", 20402}};
  EXPECT_THAT(refusal(), HasSubstr("several voters"));
}

TEST_F(FirstStart, TakesTheDefaultIdOfAnImageForAStaticQuorumOnly) {
  config_.is_controller = false;
  EXPECT_THAT(refusal({.default_id = kId}), HasSubstr("it is no controller"));
  config_.controller_quorum_voters = {{2, "127.0.0.1", 20402}};

  ASSERT_TRUE(format({.default_id = kId}));

  EXPECT_EQ(properties("/data/d1")->cluster_id, kId);
}

TEST_F(FirstStart, TakesTheInitialControllersOfAnImage) {
  config_.controller_quorum_bootstrap_servers = {kOwn, kOther};
  const std::string voters = "1@127.0.0.1:20401:JEXY6aqzQY-32P5TStzaFg,2@127.0.0.1:20402:MvDxzVmcRsaTz33bUuRU6A";
  EXPECT_THAT(refusal({.initial_controllers = voters}), HasSubstr("several voters"));

  ASSERT_TRUE(format({.id = kId, .initial_controllers = voters}));

  EXPECT_TRUE(has_voters());
  EXPECT_EQ(properties("/data/d1")->directory_id->to_string(), "JEXY6aqzQY-32P5TStzaFg");
}

TEST_F(FirstStart, FoundsAClusterWithTheDefaultQuorumOnAnotherPort) {
  config_.controller_quorum_bootstrap_servers = {kOther};
  ASSERT_TRUE(format({.has_default_quorum = true}));
  EXPECT_TRUE(has_voters());
}

TEST_F(FirstStart, KnowsItsOwnListenerByAnotherName) {
  config_.controller_listeners[0].host = config_.advertised_controller_listeners[0].host = "";
  config_.controller_quorum_bootstrap_servers = {{-1, "localhost", 20401}};
  ASSERT_TRUE(format());
  EXPECT_TRUE(has_voters());
}

TEST_F(FirstStart, KnowsAnotherNodeWithTheSamePort) {
  config_.controller_quorum_bootstrap_servers = {{-1, "127.0.0.2", 20401}};
  EXPECT_THAT(refusal(), HasSubstr("not its own controller listener"));
}

TEST_F(FirstStart, AdvisesStandaloneOnlyForANewSingleNode) {
  EXPECT_THAT(advice_to_format(disk_, config_), HasSubstr("--standalone"));
  config_.controller_quorum_bootstrap_servers = {kOwn, kOther};
  EXPECT_THAT(advice_to_format(disk_, config_), Not(HasSubstr("--standalone")));
  config_.controller_quorum_bootstrap_servers = {kOwn};
  ASSERT_TRUE(format({.id = kId}));
  EXPECT_THAT(advice_to_format(disk_, config_),
              HasSubstr("--no-initial-controllers --ignore-formatted -t " + std::string(kId)));
}

TEST_F(FirstStart, AdvisesToMountADirectoryBesideData) {
  ASSERT_TRUE(format({.id = kId}));
  ASSERT_TRUE(disk_.create_directory("/data/d1/orders-0").get());
  config_.log_dirs = {"/data/d1", "/data/d3"};

  EXPECT_FALSE(why_not_to_format(disk_, config_));
  EXPECT_EQ(advice_to_format(disk_, config_),
            "mount it. Only if its disk is new, format it with `muir format --no-initial-controllers "
            "--ignore-formatted -t " +
                std::string(kId) + " -c FILE`");
}

TEST_F(FirstStart, AdvisesNoFormatThatCouldHideRecords) {
  ASSERT_TRUE(format());
  ASSERT_TRUE(disk_.create_directory("/data/d2/orders-0").get());
  const auto expect_reason = [this](const std::string& reason) {
    const auto refused = format();
    ASSERT_FALSE(refused);
    for (const std::string& text : {refused.error().message, advice_to_format(disk_, config_)}) {
      EXPECT_THAT(text, HasSubstr(reason));
      EXPECT_THAT(text, Not(HasSubstr("muir format")));
    }
  };

  config_.metadata_log_dir = "/data/d3";
  expect_reason("/data/d1 has the metadata log");
  config_.log_dirs = {"/data/d3", "/data/d2"};
  expect_reason("/data/d3 should have the metadata log of the only controller");
  config_.controller_quorum_bootstrap_servers = {kOwn, kOther};
  EXPECT_FALSE(why_not_to_format(disk_, config_));
  ASSERT_TRUE(disk_.remove("/data/d2/meta.properties").get());
  expect_reason("/data/d2 has the files of a node without their meta.properties");
}

TEST_F(FirstStart, CompletesAFormatThatACrashInterrupted) {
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
