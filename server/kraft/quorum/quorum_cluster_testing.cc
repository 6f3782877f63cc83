#include "server/kraft/quorum/quorum_cluster_testing.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/kraft/quorum/format/only_voter.h"
#include "server/kraft/quorum/log/number_frames_testing.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

constexpr const char* kDirectory = "/data/__cluster_metadata-0";
constexpr milliseconds kConnectionTimeout{300};  // After it, a lost request counts as failed.
constexpr milliseconds kFetchWait{500};

}  // namespace

storage::Voter QuorumCluster::voter_of(std::size_t index) {
  const auto id = static_cast<std::int32_t>(index + 1);
  return {
      {NodeId{id}, Uuid::from_halves(0x1000, index + 1)}, {{"CONTROLLER", fmt::format("host-{}", id), 9093}}, {0, 1}};
}

// One process at a time, on one disk.
class QuorumCluster::Replica final : public MetadataListener, public QuorumNetwork {
 public:
  Replica(QuorumCluster& cluster, std::size_t index, std::uint64_t seed, std::int64_t snapshot_bytes)
      : cluster_(cluster), index_(index), disk_(seed, cluster.clock_), snapshot_bytes_(snapshot_bytes) {
    std::vector<storage::Voter> voters;
    voters.reserve(cluster.replicas_.capacity());
    for (std::size_t i = 0; i < cluster.replicas_.capacity(); ++i) voters.push_back(voter_of(i));
    const Snapshot snapshot{cluster.clock_.wall_ms(), std::int16_t{1}, storage::VoterSet(std::move(voters)), {}};
    OwnedBytes bytes;
    for (const auto& batch : *build_snapshot(snapshot, storage::kBootstrapSnapshotId, cluster.clock_.wall_ms()))
      bytes.insert(bytes.end(), batch.begin(), batch.end());
    disk_.put(std::string(kDirectory) + "/" + snapshot_file_name(storage::kBootstrapSnapshotId), std::move(bytes));
  }

  void start() {
    QuorumParams params;
    params.log.directory = kDirectory;
    params.log.segment_bytes = 2000;
    params.log.max_retention_bytes = 4000;
    params.log.max_record_bytes_between_snapshots = snapshot_bytes_;
    params.quorum.local = voter_of(index_).key;
    params.quorum.local_endpoints = voter_of(index_).endpoints;
    params.quorum.seed = cluster_.random_();
    auto opened = MetadataQuorum::open(disk_, params, cluster_.clock_);
    CHECK(opened);
    quorum = std::move(*opened);
    ++life;
    has_ended = false;
    state.clear();
    epoch_led.reset();
    quorum->hooks().network = this;
    quorum->hooks().wake = [this] { is_woken_ = true; };
    quorum->replay().add_listener(*this);
    cluster_.tasks_.spawn("quorum", run(*this));
    settle();
  }

  void recover() {
    MetadataLog::Params params;
    params.directory = kDirectory;
    const auto log = MetadataLog::open(disk_, params, cluster_.clock_);
    CHECK(log);
    CHECK(make_only_voter(**log, voter_of(index_), cluster_.clock_.wall_ms()).run_inline());
    CHECK((*log)->close().run_inline());
  }

  void settle() {
    if (is_hanging) return;
    do {
      is_woken_ = false;
      quorum->poll();
    } while (is_woken_ && !has_ended);
  }

  void crash() {
    is_hanging = false;
    disk_.fail_from(0);
    if (!has_ended) quorum->stop();
    settle();
    quorum.reset();
    disk_.heal();
    disk_.crash();
  }

  void send(storage::SendRequest request, std::vector<storage::Endpoint>) override {
    cluster_.send(index_, std::move(request));
  }
  void fetch_snapshot(storage::FetchSnapshot request, std::vector<storage::Endpoint>, Epoch) override {
    const auto to = static_cast<std::size_t>(request.from.value - 1);
    cluster_.post([this, to, id = request.id, at = life] {
      cluster_.tasks_.spawn("snapshot", serve_snapshot(cluster_, index_, at, to, id));
    });
  }

  void on_load_snapshot(const LoadedSnapshot& snapshot) override {
    state.clear();
    for (const ByteView record : snapshot.records) state.push_back(number_of(record));
    state_id = snapshot.id;
    ++snapshots_loaded;
  }
  void on_committed(const CommittedBatch& batch) override {
    for (const ByteView record : batch.records) state.push_back(number_of(record));
    state_id = {batch.end_offset, batch.epoch};
  }
  void on_leader(Epoch epoch) override {
    epoch_led = epoch;
    const auto [known, is_new] = cluster_.leaders_.emplace(epoch, index_);
    if (!is_new && known->second != index_) cluster_.problem_ = fmt::format("epoch {} has two leaders", epoch.value);
  }
  void on_resigned(Epoch) override { epoch_led.reset(); }
  void on_withdrawn() override {}

  std::unique_ptr<MetadataQuorum> quorum;  // Null while it is not running.
  int life = 0;
  bool has_ended = true;
  bool is_hanging = false;
  std::vector<int> state;
  storage::OffsetAndEpoch state_id;
  std::optional<Epoch> epoch_led;
  int snapshots_loaded = 0;

 private:
  static Task<void> run(Replica& replica) {
    const auto ended = co_await replica.quorum->run();
    static_cast<void>(ended);
    replica.has_ended = true;
  }

  QuorumCluster& cluster_;
  const std::size_t index_;
  storage::FaultyDisk disk_;
  const std::int64_t snapshot_bytes_;
  bool is_woken_ = false;
};

QuorumCluster::QuorumCluster(std::size_t size, std::uint64_t seed, std::int64_t record_bytes_between_snapshots)
    : random_(seed) {
  replicas_.reserve(size);
  for (std::size_t i = 0; i < size; ++i)
    replicas_.push_back(std::make_unique<Replica>(*this, i, random_(), record_bytes_between_snapshots));
  for (std::size_t i = 0; i < size; ++i) start(i);
}

QuorumCluster::~QuorumCluster() {
  messages_.clear();
  for (std::size_t i = 0; i < size(); ++i) crash(i);
}

bool QuorumCluster::is_running(std::size_t replica) const { return replicas_[replica]->quorum != nullptr; }
void QuorumCluster::start(std::size_t replica) {
  if (!is_running(replica)) replicas_[replica]->start();
}
void QuorumCluster::crash(std::size_t replica) {
  if (state(replica).size() > longest_former_state_.size()) longest_former_state_ = state(replica);
  if (is_running(replica)) replicas_[replica]->crash();
}

MetadataQuorum& QuorumCluster::quorum(std::size_t replica) { return *replicas_[replica]->quorum; }
void QuorumCluster::recover(std::size_t replica) { replicas_[replica]->recover(); }
void QuorumCluster::set_hanging(std::size_t replica, bool is_hanging) { replicas_[replica]->is_hanging = is_hanging; }
bool QuorumCluster::has_ended(std::size_t replica) const { return replicas_[replica]->has_ended; }

const std::vector<int>& QuorumCluster::state(std::size_t replica) const { return replicas_[replica]->state; }
int QuorumCluster::snapshots_loaded(std::size_t replica) const { return replicas_[replica]->snapshots_loaded; }

std::optional<std::size_t> QuorumCluster::leader() const {
  std::optional<std::size_t> found;
  for (std::size_t i = 0; i < size(); ++i) {
    const Replica& replica = *replicas_[i];
    if (!replica.quorum || !replica.epoch_led) continue;
    if (!found || *replicas_[*found]->epoch_led < *replica.epoch_led) found = i;
  }
  return found;
}

void QuorumCluster::set_cut(std::size_t from, std::size_t to, bool is_cut) {
  if (is_cut) {
    cuts_.insert({from, to});
  } else {
    cuts_.erase({from, to});
  }
}

void QuorumCluster::heal() {
  cuts_.clear();
  loss_ = 0;
}

bool QuorumCluster::is_lost(std::size_t from, std::size_t to) {
  return cuts_.contains({from, to}) || std::uniform_real_distribution<double>(0, 1)(random_) < loss_;
}

void QuorumCluster::post(std::function<void()> deliver) {
  messages_.emplace(clock_.now() + milliseconds(1 + random_() % 5), std::move(deliver));
}

void QuorumCluster::step() {
  clock_.advance(milliseconds(1 + random_() % 3));
  while (!messages_.empty() && messages_.begin()->first <= clock_.now()) {
    const auto deliver = std::move(messages_.begin()->second);
    messages_.erase(messages_.begin());
    deliver();
  }
  for (const auto& replica : replicas_)
    if (replica->quorum) replica->settle();
}

void QuorumCluster::run(milliseconds time) {
  for (const Instant end = clock_.now() + time; clock_.now() < end;) step();
}

bool QuorumCluster::run_until(const std::function<bool()>& done, milliseconds time_max) {
  for (const Instant end = clock_.now() + time_max; clock_.now() < end; step())
    if (done()) return true;
  return done();
}

void QuorumCluster::fail(const Sending& sending) {
  messages_.emplace(clock_.now() + kConnectionTimeout, [this, sending] {
    Replica& sender = *replicas_[sending.from];
    if (sender.quorum && sender.life == sending.from_life) sender.quorum->replicas().request_failed(sending.request.to);
  });
}

// The machine is there, but no process listens.
void QuorumCluster::refuse(const Sending& sending) {
  post([this, sending] {
    Replica& sender = *replicas_[sending.from];
    if (!sender.quorum || sender.life != sending.from_life) return;
    sender.quorum->replicas().request_failed(sending.request.to);
    sender.quorum->replicas().process_ended(sending.request.to);
  });
}

void QuorumCluster::send(std::size_t from, storage::SendRequest request) {
  const auto to = static_cast<std::size_t>(request.to.value - 1);
  Sending sending{from, replicas_[from]->life, std::move(request)};
  if (is_lost(from, to)) return fail(sending);
  post([this, sending = std::move(sending), to] {
    if (!is_running(to)) return refuse(sending);
    tasks_.spawn("serve", serve(*this, sending, to));
  });
}

Task<void> QuorumCluster::serve(QuorumCluster& cluster, Sending sending, std::size_t to) {
  MetadataQuorum& quorum = *cluster.replicas_[to]->quorum;
  storage::QuorumResponse response;
  OwnedBytes records;
  if (const auto* request = std::get_if<storage::QuorumFetchRequest>(&sending.request.request)) {
    const MetadataQuorum* const sender = cluster.replicas_[sending.from]->quorum.get();
    const Offset known = sender != nullptr ? sender->high_watermark() : Offset{0};
    auto fetched = co_await quorum.replicas().fetch(*request, known, cluster.clock_.now() + kFetchWait);
    response = std::move(fetched.response);
    records = std::move(fetched.records);
  } else {
    response = co_await quorum.replicas().receive(sending.request.request);
  }
  if (cluster.is_lost(to, sending.from)) {
    cluster.fail(sending);
    co_return;
  }
  cluster.post([&cluster, sending, response = std::move(response), records = std::move(records)] {
    Replica& sender = *cluster.replicas_[sending.from];
    if (!sender.quorum || sender.life != sending.from_life) return;
    sender.quorum->replicas().responded({sending.request.to, sending.request.number}, response, records);
  });
}

Task<void> QuorumCluster::serve_snapshot(QuorumCluster& cluster, std::size_t from, int from_life, std::size_t to,
                                         storage::OffsetAndEpoch id) {
  OwnedBytes bytes;
  bool is_whole = false;
  while (cluster.is_running(to) && !is_whole) {
    constexpr std::uint64_t kPartBytes = 100;
    const auto part = co_await cluster.replicas_[to]->quorum->replicas().read_snapshot(id, bytes.size(), kPartBytes);
    if (!part) break;
    bytes.insert(bytes.end(), part->bytes.begin(), part->bytes.end());
    is_whole = bytes.size() == part->size_bytes;
  }
  Replica& follower = *cluster.replicas_[from];
  if (!follower.quorum || follower.life != from_life) co_return;
  if (is_whole && !cluster.is_lost(to, from)) {
    follower.quorum->replicas().snapshot_arrived(id, std::move(bytes));
  } else {
    follower.quorum->replicas().snapshot_failed(id);
  }
}

bool QuorumCluster::append() {
  const auto leader_index = leader();
  if (!leader_index) return false;
  Replica& replica = *replicas_[*leader_index];
  std::vector<OwnedBytes> frames;
  frames.push_back(frame_of(++last_number_));
  const auto range = replica.quorum->leader().append(*replica.epoch_led, std::move(frames), true);
  if (!range) return false;
  tasks_.spawn("acknowledge", acknowledge(*this, *leader_index, range->end_offset, last_number_));
  return true;
}

Task<void> QuorumCluster::acknowledge(QuorumCluster& cluster, std::size_t leader, Offset end, int number) {
  const auto committed = co_await cluster.replicas_[leader]->quorum->leader().committed(end);
  if (committed) cluster.acknowledged_.insert(number);
}

bool QuorumCluster::snapshot(std::size_t index) {
  Replica& replica = *replicas_[index];
  std::vector<OwnedBytes> frames;
  frames.reserve(replica.state.size());
  for (const int number : replica.state) frames.push_back(frame_of(number));
  auto writing = replica.quorum->snapshots().write(replica.state_id, clock_.wall_ms(), std::move(frames));
  return writing.run_inline().has_value();
}

std::string QuorumCluster::problem() const {
  if (!problem_.empty()) return problem_;
  const std::vector<int>* longest = &longest_former_state_;
  for (std::size_t i = 0; i < size(); ++i)
    if (state(i).size() > longest->size()) longest = &state(i);
  for (std::size_t i = 0; i < size(); ++i)
    if (!std::equal(state(i).begin(), state(i).end(), longest->begin()))
      return fmt::format("replica {} differs: {} and {}", i, fmt::join(state(i), ","), fmt::join(*longest, ","));
  if (!std::equal(longest_former_state_.begin(), longest_former_state_.end(), longest->begin()))
    return "the state differs from that before a crash";
  for (const int number : acknowledged_)
    if (std::ranges::find(*longest, number) == longest->end()) return fmt::format("{} is lost", number);
  return "";
}

}  // namespace muir::server
