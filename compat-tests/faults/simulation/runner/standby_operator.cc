#include "compat-tests/faults/simulation/runner/standby_operator.h"

#include <boost/json/serialize.hpp>
#include <fmt/ranges.h>

#include "compat-tests/faults/simulation/runner/link_operator.h"
#include "compat-tests/faults/simulation/runner/stepped_application.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "server/metadata/calls/link_json.h"
#include "server/metadata/links/link_messages.h"

namespace muir::simulation {
namespace {

using server::LinkPhase;

constexpr Duration kStandbyCommandMax = 200s;
constexpr Duration kLagKnownAfter = 8s;  // A lag of zero is at most so old.

// The commands for one link.  Each is repeated until it has had its effect.
struct OperatedLink {
  server::LinkRecord record() const { return server::find_link(*destination->image, name); }

  server::LinkReply call(const std::string& verb, const boost::json::value& body = boost::json::object()) {
    const auto brokers = destination->broker_addresses();
    return call_link(random.pick(brokers), {name, verb, body});
  }

  void command(const std::string& verb, LinkPhase goal, const boost::json::value& body = boost::json::object()) {
    note_in_timeline(fmt::format("link {} {}", verb, name));
    for (const Time deadline = now() + kStandbyCommandMax; record().phase != goal; sleep_for(500ms)) {
      const auto reply = call(verb, body);
      if (now() > deadline)
        violation("command has no effect", fmt::format("{}: {} {}", verb, reply.error().message, status_text()));
    }
  }

  std::string status_text() {
    const auto reply = call("status");
    return reply ? boost::json::serialize(*reply) : reply.error().message;
  }

  void define(const std::string& verb, Settings settings = {}) {
    settings.insert(
        {{"source.bootstrap.servers", source->layout.bootstrap_servers()}, {"refresh.interval.ms", "1000"}});
    command(verb, LinkPhase::copying,
            server::to_link_json(server::LinkDefinition{{settings.begin(), settings.end()}, true}));
  }

  void await_no_lag() {
    sleep_for(kLagKnownAfter);
    const auto has_no_lag = [this] {
      server::LinkStatus status;
      const auto reply = call("status");
      return reply && server::read_link_json(*reply, status) && status.version == record().version &&
             status.is_measured && status.problems.empty() && status.lag.ms == 0 && status.lag.records == 0;
    };
    if (!wait_until(has_no_lag, now() + kStandbyCommandMax, 500ms)) violation("link lags", status_text());
  }

  void switch_over() {
    command("switch", LinkPhase::promoted,
            server::to_link_json(server::SwitchOptions{.watch_ms = 0, .needs_no_proxy = true}));
  }

  // Runs `work`, and allows the loss of the records that are committed meanwhile.
  void discarding(bool includes_earlier, const std::function<void()>& work) const {
    std::vector<TopicPartition> all;
    for (const auto& [id, topic] : destination->image->topics.by_id())
      if (!topic->name.name.starts_with("__")) all.emplace_back(id, PartitionId{0});
    for (const TopicPartition& one : all) destination->first_binding_epochs[one] = Epoch{INT32_MAX};
    for (const TopicPartition& one : all)
      if (includes_earlier) destination->committed.erase(one);
    work();
    for (const TopicPartition& one : all)
      destination->first_binding_epochs[one] = destination->image->topics.find(one.first, one.second)->leader_epoch;
  }

  void go_back() {
    std::swap(source, destination);
    discarding(true, [this] {
      define("reverse");
      switch_over();
    });
  }

  std::string name;
  Cluster* source;
  Cluster* destination;
  Random random;
};

class StandbyOperator {
 public:
  StandbyOperator(CheckedCluster& first, const Random& random)
      : random_(random), first_(first), second_(random.branch("destination")) {
    second_.layout.name = "copy";
    second_.layout.cluster_id = "ZGVzdGluYXRpb24tc2lkZQ";
    for (Layout* const layout : {&first_.layout, &second_.layout}) {
      layout->has_proxy = false;
      layout->common["log.cleaner.backoff.ms"] = "300";
      if (!has_tenants_) continue;
      layout->common["muir.tenants.listeners"] = "SASL";
      layout->common["sasl.enabled.mechanisms"] = "PLAIN";
      layout->common["listener.name.sasl.plain.sasl.jaas.config"] =
          R"(org.apache.kafka.common.security.plain.PlainLoginModule required user_acme="secret" user_zenith="secret";)";
    }
    for (const char* const name : {"acme", "zenith"})
      applications_.emplace_back(name, has_tenants_, random.branch(name));
  }

  void run(const Schedule& first_faults, const Schedule& second_faults) {
    first_.start_checked();
    second_.start_checked();
    for (SteppedApplication& one : applications_) one.create(first_);
    work(first_);
    for (Node& node : first_.nodes)
      for (const auto& [name, disk] : node.machine().disks) backup_[{node.id(), name}] = copy_of(*disk->find(""));
    ClusterClient client(second_.broker_addresses(), random_.branch("client"));
    for (const auto type : {CoordinatorType::group, CoordinatorType::transaction})
      client.insist("create the internal topics", [&] { return client.coordinator(type, "any") != nullptr; });
    const Duration delay = random_.between(0s, 35s);
    const auto start_faults = [&](const Schedule& faults, Cluster& cluster) {
      this_process().start_thread([this, &faults, &cluster, delay] {
        sleep_for(delay);
        faults.run(cluster);
        ++healed_;
      });
    };
    start_faults(first_faults, first_);
    start_faults(second_faults, second_);
    !has_tenants_&& random_.percent(40) ? move_in_waves() : keep_standby();
    wait_until([this] { return healed_ == 2; });
    second_.finish();
    if (!first_.has_lost_data) first_.finish();
  }

 private:
  void work(const Cluster& cluster, int transactions = 3) {
    for (SteppedApplication& one : applications_) one.state = one.work(cluster, transactions);
  }

  void expect(const Cluster& cluster, std::string_view when) {
    for (SteppedApplication& one : applications_) one.expect(cluster, one.state, when);
  }

  void move_in_waves() {
    std::vector<OperatedLink> links;
    for (SteppedApplication& one : applications_) {
      links.push_back({one.name, &first_, &second_, random_.branch(one.name)});
      const bool takes_rest = links.size() == 2 && random_.percent(50);
      links.back().define("create",
                          {{takes_rest ? "topics.exclude" : "topics", takes_rest ? "acme.*" : one.name + ".*"}});
      one.state = one.work(first_, 10);
      links.back().switch_over();
      one.expect(second_, one.state, "after its wave");
      one.state = one.work(second_, 10);
    }
    expect(second_, "after the last wave");
    for (std::size_t i = 0; i < links.size(); ++i) {
      links[i].go_back();
      applications_[i].expect(first_, applications_[i].state, "after its way back");
      applications_[i].state = applications_[i].work(first_);
    }
    expect(first_, "after the last way back");
  }

  void keep_standby() {
    OperatedLink link{"standby", &first_, &second_, random_.branch("link")};
    link.define("create", {{"standby", "true"}, {"tenants.enable", has_tenants_ ? "true" : "false"}});
    for (int left = random_.between(1, 2); left > 0; --left) {
      link.await_no_lag();
      link.discarding(false, [&] {
        link.command("drill", LinkPhase::promoted);
        expect(second_, "in a drill");
        for (SteppedApplication& one : applications_) one.work(second_);
        work(first_, 12);  // Tombstones expire meanwhile.
        link.command("end-drill", LinkPhase::copying);
      });
    }
    const bool loses_data = random_.percent(50);
    if (loses_data) wait_until([this] { return healed_ == 2; });
    link.await_no_lag();
    if (loses_data) lose_data(random_.percent(50));
    link.command("failover", LinkPhase::promoted);
    expect(second_, "after a failover");
    if (loses_data) return;
    work(first_);
    work(second_);
    link.go_back();
    expect(first_, "after the way back");
  }

  void lose_data(bool is_empty) {
    first_.wait_until_whole();
    note_in_timeline(is_empty ? "the source returns empty" : "the source returns older");
    first_.has_lost_data = true;
    for (Node& node : first_.nodes) {
      ++node.holds;
      ++node.harms;
      node.cut_power();
    }
    for (const auto& [place, files] : backup_) {
      Node& node = first_.node(place.first);
      node.replace_disk(place.second);
      if (!is_empty) node.machine().disks[place.second]->restore(*files);
    }
    for (Node& node : first_.nodes)
      if (is_empty) node.format(true);
    for (Node& node : first_.nodes) --node.holds;
    for (SteppedApplication& one : applications_) {
      sleep_for(random_.between(0s, 10s));
      if (is_empty) one.create(first_);
      one.work(first_, random_.between(1, 20));
    }
  }

  Random random_;
  const bool has_tenants_ = random_.percent(35);
  CheckedCluster& first_;
  CheckedCluster second_;
  std::deque<SteppedApplication> applications_;
  std::map<std::pair<NodeId, std::string>, InodePtr> backup_;
  int healed_ = 0;
};

}  // namespace

// Threads use the operator until the simulation ends.
void run_standby_seed(CheckedCluster& first, const Schedule& first_faults, const Schedule& second_faults,
                      const Random& random) {
  const auto all = std::make_shared<StandbyOperator>(first, random);
  this_process().start_thread([all] { this_process().wait_for_exit(); });
  all->run(first_faults, second_faults);
}

}  // namespace muir::simulation
