#include <algorithm>
#include <set>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/clients/transactional_client.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/workloads/repeated_steps.h"
#include "compat-tests/faults/simulation/workloads/workload.h"

namespace muir::simulation {
namespace {

// Transactions set and delete keys of a compacted topic.  In the end each replica has the last committed value of each
// key, and no deleted key.
class KeyedTransactionsWorkload final : public Workload {
 public:
  KeyedTransactionsWorkload(const WorkloadContext& context, Random random)
      : context_(context),
        client_(context.bootstrap, random),
        producer_(client_, "keyed", true),
        keeps_deletions_(client_.random().percent(30)) {}

  void configure(Settings& nodes) override {
    nodes["log.initial.task.delay.ms"] = "500";
    nodes["log.cleaner.backoff.ms"] = "500";
  }

  void prepare() override {
    client_.create_topic(partition_.topic, 1,
                         {{"cleanup.policy", "compact"},
                          {"segment.ms", "1000"},
                          {"min.cleanable.dirty.ratio", "0"},
                          {"delete.retention.ms", keeps_deletions_ ? "86400000" : "2000"}});
    client_.insist("commit keys", [this] { return transact(true); });
  }

  void run() override {
    RepeatedSteps steps(context_);
    steps.add(client_, 500ms, [this] { return transact(client_.random().percent(70)); });
  }

  std::string verify() override {
    client_.insist("commit keys", [this] { return transact(true); });
    const bool is_merged =
        journal().log.find("Restored missing records from another replica partition=keyed-0") != std::string::npos;
    if (!keeps_deletions_ && (has_wrong_clock || is_merged))
      return "nothing, because tombstones may have expired too early";
    client_.insist("find the last values of keyed-0 on three replicas", [this] {
      return std::ranges::count_if(context_.brokers, [this](const auto& broker) { return has_last_values(broker); }) >=
             3;
    });
    return fmt::format("keys={}", possible_values_.size());
  }

 private:
  // The keys in use change slowly, so that some last values are old.
  bool transact(bool commits) {
    Random& random = client_.random();
    if (!std::exchange(is_ready_, false) && !producer_.initialize(10s)) return false;
    ++transactions_;
    Record record{.key = fmt::format("key-{}", transactions_ / 3 + random.between(0, 8))};
    if (random.percent(70)) record.value = std::to_string(transactions_);
    auto& possible = possible_values_.try_emplace(record.key, std::set<std::string>{""}).first->second;
    if (!producer_.produce(partition_, {record})) return false;
    is_ready_ = producer_.end(commits);
    if (commits && is_ready_) possible.clear();
    if (commits) possible.insert(record.value);
    return is_ready_;
  }

  bool has_last_values(const server::NodeAddress& broker) {
    const auto log =
        read_replica(client_.connection_to(broker.host, broker.port), partition_, IsolationLevel::read_committed);
    if (!log) return false;
    std::map<std::string, Record> last;
    for (const Record& record : log->records) last[record.key] = record;
    for (const auto& [key, possible] : possible_values_) {
      if (possible.contains(last[key].value)) continue;
      note(fmt::format("keyed-0 on {} has {}={} at {} instead of '{}'", broker.host, key, last[key].value,
                       last[key].offset, *possible.begin()));
      return false;
    }
    return true;
  }

  const WorkloadContext& context_;
  const PartitionName partition_{"keyed"};
  ClusterClient client_;
  TransactionalClient producer_;
  const bool keeps_deletions_;
  bool is_ready_ = false;
  int transactions_ = 0;
  std::map<std::string, std::set<std::string>> possible_values_;  // An empty value means that the key is absent.
};

}  // namespace

WorkloadPtr keyed_transactions(const WorkloadContext& context, Random random) {
  return std::make_unique<KeyedTransactionsWorkload>(context, random);
}

}  // namespace muir::simulation
