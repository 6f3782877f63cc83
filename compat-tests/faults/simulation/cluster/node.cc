#include "compat-tests/faults/simulation/cluster/node.h"

#include <cstdlib>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/cluster/tiered_store.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/socket.h"
#include "server/cli/commands/run_format.h"
#include "server/process/node/run_broker.h"

namespace muir::simulation {
namespace {

constexpr Duration kSupervisorInterval = 20ms;
constexpr Duration kPauseAfterFailure = 2s;

}  // namespace

std::string write_settings(Machine& machine, const Settings& settings) {
  std::string text;
  for (const auto& [key, value] : settings) text += fmt::format("{}={}\n", key, value);
  const auto disk = machine.disks["etc"] = std::make_shared<Disk>();
  disk->create("server.properties", false);
  disk->find("server.properties")->contents.write(0, text);
  return "/etc/server.properties";
}

Node::Node(int id, const Layout& layout, Random random, TurnCheck check)
    : id_(id), layout_(layout), random_(random), check_(std::move(check)) {
  replace_machine();
}

void Node::replace_disk(const std::string& name) {
  const auto disk = machine_->disks[name] = std::make_shared<Disk>();
  disk->sync_time_max = random_.one_of<Duration>({200us, 2ms, 15ms});
  disk->cache_miss_percent = random_.one_of<std::size_t>({0, 0, 5, 50});
}

void Node::replace_machine() {
  machine_ = &network().add_machine(layout_.host_of(id_));
  for (const std::string& disk : layout_.data_disks) replace_disk(disk);
  replace_disk(layout_.metadata_disk);
  if (layout_.store) machine_->disks[kStoreDisk] = layout_.store;
}

void Node::format(bool is_new_cluster) {
  server::FormatArguments arguments{.cluster_id = layout_.cluster_id,
                                    .ignore_formatted = true,
                                    .release_version = layout_.format.release_version,
                                    .features = layout_.format.features,
                                    .add_scram = layout_.format.add_scram};
  arguments.source.file = write_settings(*machine_, settings());
  if (layout_.has_dynamic_quorum && is_controller()) {
    if (is_new_cluster) arguments.initial_controllers = layout_.initial_controllers();
    arguments.no_initial_controllers = !is_new_cluster;
  }
  const auto run = [&arguments] { return server::run_format(arguments); };
  for (;;) {
    formatter_ = &Process::start(*machine_, "format", run);
    if (formatter_->wait_for_exit() == 0) return;
    if (is_new_cluster) violation("format failed", machine_->name);
    sleep_for(kPauseAfterFailure);
    write_settings(*machine_, settings());  // A power cut may have torn the file.
  }
}

void Node::format_at_start() {
  ::setenv("CLUSTER_ID", kClusterId, 1);  // All processes share it, but only those with --env-config read it.
  formats_at_start_ = true;
}

Settings Node::settings() const {
  Settings all = wrong_settings;
  all.merge(layout_.settings_of(id_));
  if (formats_at_start_ && is_controller()) {
    const int other = id_ == layout_.nodes ? id_ - 1 : layout_.nodes;
    all["controller.quorum.bootstrap.servers"] = fmt::format("{}:{}", layout_.host_of(other), kControllerPort);
  }
  return all;
}

void Node::start() {
  machine_->has_power = true;
  Incarnation& started = incarnations_.emplace_back(Incarnation{.may_fail = fatal_faults > 0});
  server::BrokerArguments arguments;
  arguments.source.file = write_settings(*machine_, settings());
  if (formats_at_start_) arguments.source.env_config = "apache";
  arguments.format_if_needed = formats_at_start_ || random_.branch("format").percent(10);
  arguments.on_created = [&started](const server::Node& node) { started.product = &node; };
  started.process = &Process::start(*machine_, fmt::format("{}.{}", machine_->name, incarnations_.size()),
                                    [arguments] { return server::run_broker(arguments); });
  started.process->preemption_percent = random_.one_of<std::size_t>({0, 5, 30});
  started.process->descriptors.limit = random_.one_of({256, 1 << 16});
  started.process->on_loop_turn = [this, &started] { check_(*this, started); };
}

void Node::supervise() {
  start();
  this_process().start_thread([this] {
    for (;;) {
      while (is_running()) process().wait_for_exit(now() + 500ms);
      if (const auto status = process().wait_for_exit(now())) judge_exit(*status);
      do sleep_for(kSupervisorInterval);
      while (holds > 0);
      start();
    }
  });
}

void Node::judge_exit(int status) {
  if (status == Process::kKilled || status == Process::kTerminated || (status == 0 && incarnation().is_stopping))
    return;
  const std::string event = fmt::format("{} exits with status {}", process().name(), status);
  if (may_have_damaged_metadata && incarnation().metadata_offset == kNoOffset && !incarnation().may_fail) {
    note_in_timeline(event + ", and its metadata log is removed");
    for (const char* const name : {"__cluster_metadata-0", "bootstrap.checkpoint"})
      machine_->disks.at(layout_.metadata_disk)->find("")->entries.erase(name);
    return;
  }
  if (!incarnation().may_fail) violation("unexpected exit", event);
  note_in_timeline(event);
  is_recovered = false;
  sleep_for(kPauseAfterFailure);
}

bool Node::stop(Time deadline) {
  incarnation().is_stopping = true;
  process().terminate();
  return process().wait_for_exit(deadline).has_value();
}

void Node::cut_power() {
  machine_->has_power = false;
  for (const auto& socket : network().sockets_of(*machine_)) socket->abort(0);
  process().kill();
  if (formatter_ != nullptr) formatter_->kill();
  for (const auto& [name, disk] : machine_->disks)
    if (disk != layout_.store) disk->lose_power();
}

}  // namespace muir::simulation
