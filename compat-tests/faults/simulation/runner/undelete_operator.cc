#include "compat-tests/faults/simulation/runner/undelete_operator.h"

#include "compat-tests/faults/simulation/runner/link_operator.h"
#include "compat-tests/faults/simulation/runner/stepped_application.h"
#include "server/metadata/links/deletion_calls.h"
#include "wire/schema/delete_topics_request.h"
#include "wire/schema/delete_topics_response.h"

namespace muir::simulation {
namespace {

class UndeleteOperator {
 public:
  UndeleteOperator(CheckedCluster& cluster, const Random& random) : random_(random), cluster_(cluster) {
    cluster_.layout.has_proxy = false;
    cluster_.layout.common["muir.undelete.retention.ms"] = "86400000";
  }

  void run(const Schedule& faults) {
    cluster_.start_checked();
    application_.create(cluster_);
    application_.work(cluster_);
    aims_faults_ = faults.entries.empty();
    this_process().start_thread([this, &faults] {
      if (!aims_faults_) faults.run(cluster_);
      is_healed_ = true;
    });
    for (int round = 0; round < 4 || !is_healed_; ++round)
      if (!delete_and_return()) break;
    wait_until([this] { return is_healed_; });
    cluster_.wait_until_whole();
    cluster_.finish();
  }

 private:
  enum class Mishap : std::uint8_t {
    none,
    misses_deletion,
    misses_return,
    misses_both,
    crash_in_deletion,
    crash_in_return,
    full_disk,
    full_disks
  };

  // Returns false if the cluster has rightly said that partitions are incomplete.
  bool delete_and_return() {
    using enum Mishap;
    if (aims_faults_) cluster_.wait_until_whole();
    ApplicationState expected = application_.work(cluster_);
    ClusterClient client = application_.client_of(cluster_);
    TransactionalClient producer(client, application_.name, random_.percent(50));
    client.insist("begin a transaction", [&] { return application_.write(producer); });
    const Mishap mishap = aims_faults_ ? static_cast<Mishap>(random_.below(8)) : none;
    const bool has_one_controller = std::ranges::count_if(cluster_.nodes, &Node::is_controller) == 1;
    NodeId chosen{random_.between(1, 3)};
    if (has_one_controller && cluster_.node(chosen).is_controller()) chosen = NodeId{(chosen.value % 3) + 1};
    Node& victim = cluster_.node(chosen);
    note_in_timeline(fmt::format("deletion with mishap {} of node {}", static_cast<int>(mishap), victim.id().value));
    if (mishap == misses_deletion || mishap == misses_both) take_down(victim);
    if (mishap == crash_in_deletion) crash_soon(victim);
    bool is_in_flight = false;
    std::map<Uuid, PartitionName*> topics;
    for (PartitionName* const one : {&application_.log, &application_.table}) {
      const Uuid id = cluster_.image->topics.find(server::StoredTopicView(one->topic))->id;
      topics[id] = one;
      client.insist("delete a topic", [&] {
        const wire::DeleteTopicsRequest request{.topics = {{.topic_id = id}}, .timeout_ms = 2500};
        const auto response = client.any_broker().call<wire::DeleteTopicsResponse>(request, 6);
        is_in_flight |= !response || response->responses.front().error_code == wire::ErrorCode::REQUEST_TIMED_OUT;
        return cluster_.image->topics.find(id) == nullptr;
      });
      if (random_.percent(40)) client.insist("take the name", [&] { return client.try_create_topic(one->topic, 1); });
    }
    if (is_in_flight) {  // A late request would delete the topic again.
      wait_until([this] { return is_healed_; });
      sleep_for(aims_faults_ ? 10s : 70s);
    }
    // The outcome of a failed commit is unknown, so only seeds without scheduled faults commit.
    const int ending = aims_faults_ ? random_.between(0, 2) : 0;
    if (ending == 1) commit(client, producer, expected);
    if (mishap == misses_deletion) bring_up();
    if (mishap == full_disk || mishap == full_disks) fill_disks(mishap == full_disk ? &victim : nullptr);
    if (random_.percent(50)) sleep_for(random_.between(0s, 5s));
    if (mishap == misses_return) take_down(victim);
    if (mishap == crash_in_return) crash_soon(victim);
    for (const auto& [id, one] : topics) {
      if (!undelete(id, !aims_faults_ || mishap == full_disks)) return false;
      one->topic = cluster_.image->topics.find(id)->name.name;
    }
    if (ending == 2) commit(client, producer, expected);
    application_.expect(cluster_, expected, "after an undelete");
    wait_until([this] { return !is_crash_pending_; });
    bring_up();
    return true;
  }

  void commit(ClusterClient& client, TransactionalClient& producer, ApplicationState& state) const {
    client.insist("commit", [&] { return producer.end(true); });
    state.records[application_.last.offset] = application_.last.value;
    state.offset = application_.last.offset + 1;
    for (const Record& one : application_.last.changes) state.keys[one.key] = one.value;
    std::erase_if(state.keys, [](const auto& one) { return one.second.empty(); });
  }

  bool undelete(const Uuid& id, bool may_be_incomplete) {
    const auto brokers = cluster_.broker_addresses();
    const auto has_returned = [&] { return cluster_.image->topics.find(id) != nullptr; };
    for (const Time deadline = now() + 300s; !has_returned(); sleep_for(200ms)) {
      const auto reply = call_link(random_.pick(brokers),
                                   server::deletion_call("undelete", server::DeletionQuery{.id = id.to_string()}));
      const std::string& message = reply.error().message;
      if (may_be_incomplete && is_healed_ &&
          message.find("in partition 0 (the brokers no longer") != std::string::npos && !has_returned())
        return false;
      if (now() > deadline) violation("undelete has no effect", message);
    }
    return true;
  }

  void take_down(Node& node) {
    down_ = &node;
    ++node.holds;
    ++node.harms;
    node.is_recovered = false;
    node.has_crashed = node.may_lack_records = true;
    node.last_harm = cluster_.last_fault = now();
    node.cut_power();
  }

  void bring_up() {
    if (down_ == nullptr) return;
    down_->last_harm = cluster_.last_fault = now();
    --down_->holds;
    --std::exchange(down_, nullptr)->harms;
  }

  void crash_soon(Node& node) {
    is_crash_pending_ = true;
    this_process().start_thread([this, &node, delay = random_.between(0ms, random_.percent(50) ? 30ms : 300ms)] {
      sleep_for(delay);
      take_down(node);
      bring_up();
      is_crash_pending_ = false;
    });
  }

  void fill_disks(const Node* only) {
    for (const int change : {1, -1}) {
      for (Node& node : cluster_.nodes) {
        if (only != nullptr && only != &node) continue;
        node.harms += change;
        node.fatal_faults += change;
        node.incarnation().may_fail = node.has_crashed = true;
        node.last_harm = cluster_.last_fault = cluster_.last_partial_failure = now();
        for (const auto& [name, disk] : node.machine().disks)
          if (name.starts_with("data")) disk->faults.full += change;
      }
      sleep_for(3s);
    }
  }

  Random random_;
  CheckedCluster& cluster_;
  SteppedApplication application_{"acme", false, random_.branch("application")};
  Node* down_ = nullptr;
  bool aims_faults_ = false;
  bool is_healed_ = false;
  bool is_crash_pending_ = false;
};

}  // namespace

// Threads use the operator until the simulation ends.
void run_undelete_seed(CheckedCluster& cluster, const Schedule& faults, const Random& random) {
  const auto all = std::make_shared<UndeleteOperator>(cluster, random);
  this_process().start_thread([all] { this_process().wait_for_exit(); });
  all->run(faults);
}

}  // namespace muir::simulation
