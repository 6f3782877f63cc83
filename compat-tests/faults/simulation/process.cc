#include "compat-tests/faults/simulation/process.h"

#include <fmt/format.h>

#include "compat-tests/faults/simulation/ask.h"
#include "compat-tests/faults/simulation/formatted_disk.h"

namespace muir::simulation {
namespace {

server::ControllerSettings controller_settings(NodeId id, std::size_t nodes) {
  server::ControllerSettings settings;
  settings.node_id = id;
  settings.cluster_id = "cluster";
  for (std::size_t i = 0; i < nodes; ++i) settings.quorum_nodes.push_back(node_of(i));
  settings.has_own_broker = true;
  settings.broker_session_timeout = milliseconds{1000};
  return settings;
}

std::function<Uuid()> uuids_of(Network& network) {
  return [&network] { return Uuid::from_halves(network.random(), network.random()); };
}

}  // namespace

Process::Process(Cluster& cluster, Sender self, storage::FaultyDisk& disk)
    : cluster_(cluster),
      self_(self),
      disk_(disk),
      shard_(server::ShardId{0}, "node", cluster.network().clock()),
      controller_(controller_settings(id(), cluster.size()), configs_, uuids_of(cluster.network()),
                  cluster.network().random()) {
  auto opened =
      server::MetadataQuorum::open(disk_, quorum_params(self_.machine, cluster.network().random()), shard_.clock());
  CHECK(opened);
  quorum_ = std::move(*opened);
  driver_ = std::make_unique<server::QuorumDriver>(shard_, *quorum_);
  quorum_->set_network(*this);
  server::ControllerService::Settings settings;
  settings.bootstrap = server::bootstrap_records();
  settings.fence_interval = milliseconds{125};
  service_ = std::make_unique<server::ControllerService>(shard_, *quorum_, controller_, settings);
  quorum_->add_listener(*service_);
  quorum_->add_listener(*this);
  broker_ = std::make_unique<Broker>(*this, disk_);
  run([this] {
    shard_.tasks().spawn("quorum", run_quorum(*this));
    shard_.tasks().spawn("controller", service_->run_housekeeping());
  });
}

Task<void> Process::run_quorum(Process& process) {
  const auto ended = co_await process.quorum_->run();
  process.is_quorum_closed_ = ended.has_value();
  if (!ended && !process.is_ending_)
    process.cluster_.note_problem(
        fmt::format("the metadata log of node {}: {}", process.id().value, ended.error().message()));
}

void Process::settle() {
  while (shard_.run_turn()) {
  }
}

void Process::end() {
  is_ending_ = true;
  run([this] {
    broker_->stop();
    service_->stop();
    quorum_->stop();
  });
  settle();
  CHECK(shard_.tasks().size() == 0);
}

void Process::close_cleanly() {
  run([this] {
    shard_.tasks().spawn("close", broker_->close());
    service_->stop();
    quorum_->stop();
  });
  settle();
  CHECK(is_quorum_closed_);
  run([this] { shard_.tasks().spawn("mark the directory", broker_->mark_clean()); });
  settle();
}

void Process::turn() {
  run([this] {
    if (std::exchange(has_news_, false)) broker_->set_image(std::make_shared<const server::MetadataImage>(image()));
    broker_->work();
  });
  settle();
}

void Process::run(std::function<void()> work) {
  waiting_.push_back(std::move(work));
  if (!std::exchange(is_sent_, true)) shard_.send(*this);
}

void Process::run() {
  is_sent_ = false;
  running_.swap(waiting_);
  for (const auto& work : running_) work();
  running_.clear();
}

void Process::later(milliseconds time, std::function<void()> work) {
  cluster_.network().after(time,
                           [&cluster = cluster_, self = self_, work = std::move(work)] { cluster.run_at(self, work); });
}

Task<std::optional<Process::QuorumAnswer>> Process::answer(storage::QuorumRequest request,
                                                           Offset known_high_watermark) {
  QuorumAnswer answer;
  if (const auto* fetch = std::get_if<storage::QuorumFetchRequest>(&request)) {
    constexpr milliseconds kFetchWait{500};
    auto fetched = co_await quorum_->fetch(*fetch, known_high_watermark, shard_.clock().now() + kFetchWait);
    answer.response = std::move(fetched.response);
    answer.records = std::move(fetched.records);
  } else {
    const auto* const vote = std::get_if<storage::VoteRequest>(&request);
    const bool is_promise = vote != nullptr && !vote->pre_vote;
    answer.response = co_await quorum_->receive(std::move(request));
    if (is_promise) cluster_.has_voted(self_.machine);
  }
  co_return answer;
}

void Process::send(storage::SendRequest request, std::vector<storage::Endpoint>) {
  const std::size_t to = machine_of(request.to);
  const Offset known = quorum_->high_watermark();
  cluster_.ask<QuorumAnswer>(
      self_, to, [wanted = request.request, known](Process& process) { return process.answer(wanted, known); },
      [this, to, from = request.to, number = request.number](const std::optional<QuorumAnswer>& answer) {
        if (answer) return quorum_->responded({from, number}, answer->response, answer->records);
        quorum_->request_failed(from);
        if (!cluster_.is_running(to)) quorum_->process_ended(from);
      });
}

Task<std::optional<OwnedBytes>> Process::read_snapshot(storage::OffsetAndEpoch id) {
  OwnedBytes bytes;
  for (;;) {
    constexpr std::uint64_t kPartBytes = 500;
    const auto part = co_await quorum_->read_snapshot(id, bytes.size(), kPartBytes);
    if (!part) co_return std::nullopt;
    bytes.insert(bytes.end(), part->bytes.begin(), part->bytes.end());
    if (bytes.size() == part->size_bytes) co_return bytes;
  }
}

void Process::fetch_snapshot(storage::FetchSnapshot request, std::vector<storage::Endpoint>, Epoch) {
  cluster_.ask<OwnedBytes>(
      self_, machine_of(request.from), [id = request.id](Process& process) { return process.read_snapshot(id); },
      [this, id = request.id](const std::optional<OwnedBytes>& bytes) {
        if (bytes) return quorum_->snapshot_arrived(id, *bytes);
        quorum_->snapshot_failed(id);
      });
}

void Process::on_leader(Epoch epoch) { cluster_.note_controller(epoch, self_.machine); }

}  // namespace muir::simulation
