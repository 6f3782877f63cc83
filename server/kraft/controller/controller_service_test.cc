// Sessions of brokers while the controller is slow, and what it logs.
#include "server/kraft/controller/controller_service.h"

#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "server/kraft/controller/controller_testing.h"
#include "server/kraft/quorum/log/snapshot_file.h"
#include "storage/disk/faulty_disk_testing.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;
using wire::ErrorCode;

constexpr milliseconds kSession{9000}, kStep{500};
constexpr const char* kDirectory = "/data/__cluster_metadata-0";

template <class Request>
struct Exchange {
  Request request;
  ControllerResponse<Request> response;
  bool is_done = false;
};

std::size_t count(const std::string& text, std::string_view part) {
  std::size_t found = 0;
  for (auto at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++found;
  return found;
}

// The only voter of a quorum, with the brokers 1 and 2.  Broker 1 is in the same process.
class ActiveControllerService : public ::testing::Test, private Message {
 protected:
  ActiveControllerService() {
    open_quorum();
    ControllerService::Settings settings;
    settings.bootstrap = bootstrap_records();
    service = std::make_unique<ControllerService>(shard_, *quorum_, controller, settings);
    quorum_->replay().add_listener(*service);
    on_shard([this] {
      shard_.tasks().spawn("quorum", run_quorum());
      shard_.tasks().spawn("housekeeping", service->run_housekeeping());
    });
    while (!service->is_active()) pass(kStep);
    for (const std::int32_t id : {1, 2}) {
      send(registration(id, 1));
      heartbeat(id);
    }
  }

  ~ActiveControllerService() override {
    commits = true;
    on_shard([this] {
      service->stop();
      quorum_->stop();
    });
  }

  void on_shard(std::function<void()> work) {
    work_ = std::move(work);
    shard_.send(*this);
    settle();
  }

  void pass(milliseconds time) {
    clock.advance(time);
    is_woken_ = true;
    on_shard([] {});
  }

  template <class Request>
  std::shared_ptr<Exchange<Request>> send(const Request& request, const auth::Principal* sender = nullptr) {
    auto exchange = std::make_shared<Exchange<Request>>();
    exchange->request = request;
    on_shard([&] { shard_.tasks().spawn("request", submit(exchange, sender)); });
    return exchange;
  }

  static wire::BrokerRegistrationRequest registration(std::int32_t id, std::uint64_t incarnation) {
    static const auto kFeatures = ControllerSettings::default_supported_features();
    wire::BrokerRegistrationRequest request;
    request.broker_id = id;
    request.cluster_id = "cluster";
    request.incarnation_id = Uuid::from_halves(static_cast<std::uint64_t>(id), incarnation);
    request.log_dirs = {Uuid::from_halves(9, 1000 + static_cast<std::uint64_t>(id))};
    for (const auto& [name, range] : kFeatures)
      request.features.push_back(
          {.name = name, .min_supported_version = range.min, .max_supported_version = range.max});
    return request;
  }

  std::shared_ptr<Exchange<wire::BrokerHeartbeatRequest>> heartbeat(std::int32_t id, bool cordons = false) {
    wire::BrokerHeartbeatRequest request;
    request.broker_id = id;
    request.broker_epoch = broker(id).epoch;
    request.current_metadata_offset = service->applied_end().value;
    if (cordons) request.cordoned_log_dirs = broker(id).log_dirs;
    return send(request);
  }

  // Broker 2 leads all partitions.
  void create_topic(std::string_view name, std::int32_t partitions) {
    wire::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = topic.replication_factor = -1;
    for (std::int32_t index = 0; index < partitions; ++index) {
      topic.assignments.emplace_back().partition_index = index;
      topic.assignments.back().broker_ids = {2, 1};
    }
    send(request);
  }

  void become_active_again() {
    controller.resign();
    ControllerRequest context;
    context.now = clock.now();
    ASSERT_TRUE(controller.activate(context, {}));
  }

  const BrokerRegistration& broker(std::int32_t id) const { return *controller.image().cluster.broker(NodeId{id}); }

  ManualClock clock;
  FewConfigs configs;
  Controller controller{controller_settings(), configs, Uuid::random, 1};
  std::unique_ptr<ControllerService> service;
  bool commits = true;  // False: the metadata log makes no progress.

 private:
  static ControllerSettings controller_settings() {
    ControllerSettings settings = ControllerFixture::settings();
    settings.has_own_broker = true;
    return settings;
  }

  void open_quorum() {
    const storage::Voter voter{{NodeId{1}, Uuid::from_halves(1, 1)}, {{"CONTROLLER", "host", 9093}}, {0, 1}};
    const Snapshot snapshot{clock.wall_ms(), std::int16_t{1}, storage::VoterSet(std::vector{voter}), {}};
    const auto batches = build_snapshot(snapshot, storage::kBootstrapSnapshotId, clock.wall_ms());
    OwnedBytes bytes;
    for (const auto& batch : *batches) bytes.insert(bytes.end(), batch.begin(), batch.end());
    disk_.put(std::string(kDirectory) + "/" + snapshot_file_name(storage::kBootstrapSnapshotId), std::move(bytes));
    QuorumParams params;
    params.log.directory = kDirectory;
    params.quorum.local = voter.key;
    params.quorum.local_endpoints = voter.endpoints;
    quorum_ = MetadataQuorum::open(disk_, params, clock).value();
    quorum_->hooks().wake = [this] { is_woken_ = true; };
  }

  Task<void> run_quorum() {
    const auto ended = co_await quorum_->run();
    EXPECT_TRUE(ended);
  }

  template <class Request>
  Task<void> submit(std::shared_ptr<Exchange<Request>> exchange, const auth::Principal* sender) {
    ControllerRequest context;
    context.api_version = Request::kVersions.max;
    context.principal = sender;
    const DecisionToMake decision(exchange->request, exchange->response);
    const auto committed = co_await service->submit(decision, context);
    exchange->is_done = committed.has_value();
  }

  void run() override { work_(); }

  void settle() {
    while (shard_.run_turn()) {
    }
    if (commits && std::exchange(is_woken_, false)) on_shard([this] { quorum_->poll(); });
  }

  storage::FaultyDisk disk_{1, clock};
  Shard shard_{ShardId{0}, "controller", clock};
  std::unique_ptr<MetadataQuorum> quorum_;
  std::function<void()> work_;
  bool is_woken_ = false;
};

TEST_F(ActiveControllerService, RespondsToHeartbeatsWhileOtherRecordsWaitForTheirCommit) {
  commits = false;
  for (int topic = 0; !controller.is_full(); ++topic) create_topic("t" + std::to_string(topic), 1);

  for (milliseconds time{}; time < 2 * kSession; time += kStep) {
    pass(kStep);
    ASSERT_TRUE(heartbeat(2)->is_done);
  }

  EXPECT_FALSE(broker(2).is_fenced);
  EXPECT_TRUE(broker(1).is_fenced) << "it has sent no heartbeat";
  EXPECT_FALSE(heartbeat(1)->is_done) << "that it is unfenced again has to be committed";
}

TEST_F(ActiveControllerService, KeepsTheSessionOfAHeartbeatThatWaitsForItsCommit) {
  commits = false;
  const auto waiting = heartbeat(2, true);

  for (milliseconds time{}; time < 2 * kSession; time += kStep) pass(kStep);
  EXPECT_FALSE(waiting->is_done);
  commits = true;
  pass(kStep);

  EXPECT_TRUE(waiting->is_done);
  EXPECT_FALSE(broker(2).is_fenced);
  for (milliseconds time{}; time < 2 * kSession; time += kStep) pass(kStep);
  EXPECT_TRUE(broker(2).is_fenced);
}

TEST_F(ActiveControllerService, FencesNoBrokerAfterItsOwnStall) {
  pass(10 * kSession);
  pass(kStep);

  EXPECT_FALSE(broker(1).is_fenced);
  EXPECT_FALSE(broker(2).is_fenced);
}

TEST_F(ActiveControllerService, GivesEveryBrokerOneSessionAfterAnElection) {
  for (milliseconds time{}; time < kSession - kStep; time += kStep) pass(kStep);
  become_active_again();

  for (milliseconds time{}; time < kSession - kStep; time += kStep) pass(kStep);
  EXPECT_FALSE(broker(1).is_fenced || broker(2).is_fenced);
  for (milliseconds time{}; time < kSession; time += kStep) pass(kStep);
  EXPECT_TRUE(broker(1).is_fenced && broker(2).is_fenced);
}

TEST_F(ActiveControllerService, LetsOnlyItsOwnProcessTakeOverTheSessionOfItsBroker) {
  become_active_again();
  const auth::Principal other_node;

  EXPECT_EQ(send(registration(1, 2), &other_node)->response.error_code, ErrorCode::DUPLICATE_BROKER_REGISTRATION);
  EXPECT_EQ(send(registration(1, 3))->response.error_code, ErrorCode::NONE);
  heartbeat(1);
  EXPECT_EQ(send(registration(1, 4))->response.error_code, ErrorCode::DUPLICATE_BROKER_REGISTRATION);
}

TEST_F(ActiveControllerService, LogsAFailoverOfManyPartitionsInFewLines) {
  create_topic("t", 1000);
  pass(kStep);
  ::testing::internal::CaptureStdout();

  on_shard([this] { service->broker_lost(NodeId{2}, broker(2).epoch); });

  const std::string log = ::testing::internal::GetCapturedStdout();
  EXPECT_EQ(count(log, "Elected a leader partition=t-"), static_cast<std::size_t>(LogRateLimiter::kLines)) << log;
  EXPECT_EQ(count(log, " elections=990 unclean_elections=0 "), 1u) << log;
  EXPECT_EQ(count(log, "Fenced a broker broker=2"), 1u) << log;
  EXPECT_EQ(count(log, "reason=\"the process of broker 2 has ended\""), LogRateLimiter::kLines + 1u) << log;
}

}  // namespace
}  // namespace muir::server
