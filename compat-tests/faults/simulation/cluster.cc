#include "compat-tests/faults/simulation/cluster.h"

#include <fmt/format.h>

#include "compat-tests/faults/simulation/ask.h"
#include "compat-tests/faults/simulation/formatted_disk.h"
#include "wire/record/batch.h"
#include "wire/record/batch_builder.h"

namespace muir::simulation {
namespace {

constexpr milliseconds kStepMax{10};
constexpr const char* kTopic = "records";

OwnedBytes batch_of(int value, std::int64_t timestamp_ms) {
  const std::string text = std::to_string(value);
  wire::BatchBuilder builder{wire::BatchOptions{}};
  wire::NewRecord record;
  record.timestamp = timestamp_ms;
  record.value = as_bytes(text);
  CHECK(builder.append(record));
  return builder.build().value();
}

}  // namespace

Cluster::Cluster(std::uint64_t seed) : network_(seed), machines_(seed % 4 == 3 ? 5 : 3) {
  for (Machine& machine : machines_)
    machine.disk = formatted_disk(machines_.size(), network_.random(), network_.clock());
  for (std::size_t i = 0; i < size(); ++i) start(i);
}

Cluster::~Cluster() {
  for (std::size_t i = 0; i < size(); ++i) end(i);
}

void Cluster::run_at(Sender sender, const std::function<void()>& work) {
  if (sender.machine >= size()) return work();
  const Machine& machine = machines_[sender.machine];
  if (machine.process && machine.life == sender.life) machine.process->run(work);
}

void Cluster::note_controller(Epoch epoch, std::size_t machine) {
  const auto [known, is_new] = controllers_.emplace(epoch, machine);
  if (!is_new && known->second != machine) problem_ = fmt::format("two controllers lead epoch {}", epoch.value);
}

// --- machines

void Cluster::start(std::size_t index) {
  Machine& machine = machines_[index];
  if (machine.process) return;
  machine.process = std::make_unique<Process>(*this, Sender{index, ++machine.life}, *machine.disk);
}

// Kills the process.  What it has written stays in the page cache.
void Cluster::end(std::size_t index) {
  Machine& machine = machines_[index];
  if (!machine.process) return;
  const std::int64_t epoch = machine.process->broker().epoch();
  machine.disk->end_process();
  machine.process->end();
  machine.process.reset();
  machine.disk->heal();
  machine.paused_until = {};
  if (network_.chance(50)) return;  // The controller waits for the end of the session.
  for (Machine& other : machines_)
    if (other.process) other.process->run([&other, index, epoch] { other.process->peer_ended(node_of(index), epoch); });
}

// Records are not synced, and the controller trusts no replica whose process ended without a stop.  What two replicas
// have acknowledged survives if one at a time loses power.  The page cache outlives the process: without power cuts all
// may be killed at once.
bool Cluster::may_kill(std::size_t index) const {
  for (std::size_t i = 0; i < size(); ++i)
    if (i != index && machines_[i].may_lack_records) return false;
  return true;
}

bool Cluster::may_cut_power(std::size_t index) const {
  for (std::size_t i = 0; i < size(); ++i)
    if (i != index && machines_[i].has_fallen) return false;
  return true;
}

void Cluster::kill(std::size_t index) {
  end(index);
  machines_[index].has_fallen = true;
}

void Cluster::cut_power(std::size_t index) {
  kill(index);
  machines_[index].disk->crash();
  machines_[index].may_lack_records = true;
}

void Cluster::stop(std::size_t index) {
  if (is_running(index)) machines_[index].process->broker().begin_shutdown();
}

void Cluster::finish_stops() {
  for (std::size_t i = 0; i < size(); ++i) {
    if (is_running(i) && machines_[i].process->broker().is_replaced()) {
      kill(i);
      restart_later(i);
    }
    if (!is_running(i) || !machines_[i].process->broker().is_released()) continue;
    machines_[i].process->close_cleanly();
    end(i);
    if (network_.chance(50)) machines_[i].disk->crash();  // A clean stop has synced everything.
    restart_later(i);
  }
}

void Cluster::restart_later(std::size_t index) {
  network_.after(network_.between(20, 3000), [this, index] { start(index); });
}

// A node that returns at once meets requests and responses that concern its former life.
void Cluster::restart_often(std::size_t index, int times) {
  if (times == 0 || is_healed_ || !is_running(index) || !may_kill(index)) return;
  may_cut_power(index) ? cut_power(index) : kill(index);
  network_.after(network_.between(20, 60), [this, index] { start(index); });
  network_.after(network_.between(100, 600), [this, index, times] { restart_often(index, times - 1); });
}

// A vote must be on the disk before it is given: another candidate of the same epoch may ask again.
void Cluster::has_voted(std::size_t index) {
  if (!network_.chance(20)) return;
  network_.after(network_.between(1, 5), [this, index] { restart_often(index, 1); });
}

void Cluster::do_harm() {
  next_harm_ = network_.clock().now() + network_.between(50, 1500);
  const std::size_t one = network_.below(size());
  const std::size_t other = (one + 1 + network_.below(size() - 1)) % size();
  switch (network_.below(10)) {
    case 0:
      if (!may_kill(one)) return;
      kill(one);
      return restart_later(one);
    case 1:
      if (!may_cut_power(one)) return;
      cut_power(one);
      return restart_later(one);
    case 2:
      return stop(one);
    case 3:
      return network_.cut(one, other);
    case 4:
      for (std::size_t i = 0; i < size(); ++i) {
        network_.cut(one, i);
        network_.cut(i, one);
      }
      return;
    case 5:
      machines_[one].paused_until = network_.clock().now() + network_.between(100, 3000);
      return;
    case 6:
      network_.set_is_unreliable(true);
      return restart_often(one, 10);
    case 7:
      network_.set_is_unreliable(true);
      network_.cut(one, other);
      network_.cut(other, one);
      for (std::size_t i = 0; i < size(); ++i)
        if (i != one && i != other) return restart_often(i, 10);
      return;
    case 8:
      return network_.set_is_unreliable(true);
    default:
      return network_.heal();
  }
}

void Cluster::heal() {
  is_healed_ = true;
  network_.heal();
  for (Machine& machine : machines_) machine.paused_until = {};
  for (std::size_t i = 0; i < size(); ++i)
    if (!is_running(i)) restart_later(i);
}

// --- clients

Process* Cluster::anybody() { return machines_[network_.below(size())].process.get(); }

bool Cluster::has_topic() {
  const Process* const process = anybody();
  return process != nullptr && process->image().topics.size() > 0;
}

void Cluster::create_topic() {
  Process* const process = anybody();
  if (process == nullptr) return;
  wire::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = kTopic;
  topic.num_partitions = 2;
  topic.replication_factor = 3;
  auto& config = topic.configs.emplace_back();
  config.name = "min.insync.replicas";
  config.value = "2";
  process->run([process, request] { process->ask_controller(request, [](const wire::CreateTopicsResponse*) {}); });
}

// Sends a record to the leader that some node knows of.
void Cluster::produce() {
  next_record_ = network_.clock().now() + network_.between(1, 40);
  const Process* const informant = anybody();
  if (informant == nullptr || informant->image().topics.size() == 0) return;
  const auto& [topic_id, topic] = *informant->image().topics.by_id().begin();
  const server::PartitionKey key{topic_id, PartitionId{static_cast<std::int32_t>(network_.below(2))}};
  const auto* const registration = topic->partition(key.partition);
  if (registration == nullptr || !registration->has_leader()) return;
  const OwnedBytes batch = batch_of(next_value_++, network_.clock().wall_ms());
  const std::uint32_t checksum = wire::BatchView::parse(batch)->crc();
  ask<Offset>(
      {size(), 0}, machine_of(registration->leader),
      [key, batch](Process& leader) { return leader.broker().produce(key, batch); },
      [this, key, checksum](const std::optional<Offset>& offset) {
        if (!offset) return;
        ++acknowledged_;
        committed_.acknowledge(key, *offset, checksum);
      });
}

// --- time, and what must always be true

void Cluster::step() {
  network_.step(kStepMax);
  for (Machine& machine : machines_)
    if (machine.process && machine.paused_until <= network_.clock().now()) machine.process->turn();
  check_leaders();
  check_replicas_in_sync();
}

bool Cluster::run_until(const std::function<bool()>& is_so, milliseconds time_max) {
  const Instant end = network_.clock().now() + time_max;
  while (problem_.empty() && network_.clock().now() < end) {
    if (is_so()) return true;
    step();
  }
  return false;
}

// Every replica in the ISR has every committed record.
void Cluster::check_replicas_in_sync() {
  for (const Machine& machine : machines_)
    if (machine.process && newest_image_.last_offset < machine.process->image().last_offset)
      newest_image_ = machine.process->image();
  for (const Machine& machine : machines_) {
    if (!machine.process) continue;
    const Broker& broker = machine.process->broker();
    if (broker.epoch() < 0 || newest_image_.last_offset.value < broker.epoch())
      continue;  // It is about to leave the ISR.
    for (const auto& [key, hosted] : broker.partitions()) {
      const auto* const registration = newest_image_.topics.find(key.topic_id, key.partition);
      if (!hosted.partition || registration == nullptr || !server::contains(registration->isr, machine.process->id()))
        continue;
      const Offset end = hosted.partition->log().log_end_offset();
      if (problem_.empty() && end < committed_.end_of(key))
        problem_ =
            fmt::format("partition {}: node {} is in sync with records up to {} of {} committed ones",
                        key.partition.value, machine.process->id().value, end.value, committed_.end_of(key).value);
    }
  }
}

void Cluster::check_leaders() {
  for (std::size_t i = 0; i < size(); ++i) {
    if (!is_running(i)) continue;
    for (const auto& [key, hosted] : machines_[i].process->broker().partitions()) {
      if (!hosted.partition || !hosted.partition->state().is_leader()) continue;
      const std::string wrong = committed_.look_at(*hosted.partition, node_of(i));
      if (!wrong.empty() && problem_.empty()) problem_ = wrong;
    }
  }
  for (std::size_t i = 0; i < size(); ++i) {
    if (!machines_[i].has_fallen || !is_running(i)) continue;
    const auto& image = machines_[i].process->image();
    bool is_in_sync = machines_[i].process->broker().epoch() >= 0 &&
                      image.last_offset.value >= machines_[i].process->broker().epoch();
    for (const auto& [id, topic] : image.topics.by_id())
      for (const auto& [partition, registration] : topic->partitions)
        is_in_sync = is_in_sync && (server::contains(registration->isr, node_of(i)) ||
                                    !server::contains(registration->replicas, node_of(i)));
    if (is_in_sync) machines_[i].has_fallen = machines_[i].may_lack_records = false;
  }
}

// All nodes run and are not about to stop, know the same metadata, and have all replicas in sync.
bool Cluster::is_whole() {
  for (std::size_t i = 0; i < size(); ++i) {
    if (!is_running(i) || machines_[i].process->broker().is_shutting_down()) return false;
    const auto& image = machines_[i].process->image();
    const auto& first = machines_[0].process->image();
    if (image.topics.size() == 0 || !image.is_same_cluster(first)) return false;
    for (const auto& [id, topic] : image.topics.by_id())
      for (const auto& [partition, registration] : topic->partitions)
        if (registration->isr.size() != 3 || !registration->has_leader()) return false;
  }
  return true;
}

std::string Cluster::compare_replicas() {
  for (const Machine& machine : machines_) {
    for (const auto& [key, hosted] : machine.process->broker().partitions()) {
      const std::string wrong = committed_.compare(key, hosted.partition->log());
      if (!wrong.empty()) return wrong;
    }
  }
  return "";
}

std::string Cluster::live_through_faults(milliseconds time) {
  constexpr milliseconds kPatience{60'000};
  const bool has_begun = run_until(
      [this] {
        if (!has_topic() && network_.chance(10)) create_topic();
        finish_stops();
        return is_whole();
      },
      kPatience);
  if (!has_begun) return problem_.empty() ? "the cluster did not start" : problem_;
  const Instant end = network_.clock().now() + time;
  while (problem_.empty() && network_.clock().now() < end) {
    if (next_record_ <= network_.clock().now()) produce();
    if (next_harm_ <= network_.clock().now()) do_harm();
    finish_stops();
    step();
  }
  heal();
  const int before = acknowledged_;
  const bool has_recovered = run_until(
      [this, before] {
        finish_stops();
        if (next_record_ <= network_.clock().now() && acknowledged_ < before + 20) produce();
        return acknowledged_ >= before + 20 && is_whole();
      },
      kPatience);
  if (!has_recovered) return problem_.empty() ? "the cluster did not recover" : problem_;
  run_until([] { return false; }, milliseconds{3000});  // The last records and high watermarks reach all replicas.
  return problem_.empty() ? compare_replicas() : problem_;
}

std::string Cluster::summary() const {
  return fmt::format("{} nodes, {} records committed, {} acknowledged, {} controllers, {}", size(), committed_.size(),
                     acknowledged_, controllers_.size(), network_.clock().wall_ms());
}

}  // namespace muir::simulation
