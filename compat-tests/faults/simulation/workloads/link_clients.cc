// Clients that go on after a failover has lost their records, and the checks that need both sides of a link.
#include <deque>
#include <map>
#include <set>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/clients/stored_offsets.h"
#include "compat-tests/faults/simulation/clients/transactional_client.h"
#include "compat-tests/faults/simulation/cluster/link_proxy.h"
#include "compat-tests/faults/simulation/workloads/idempotent_producer.h"
#include "compat-tests/faults/simulation/workloads/repeated_steps.h"
#include "wire/schema/offset_fetch_request.h"
#include "wire/schema/offset_fetch_response.h"

namespace muir::simulation {
namespace {

constexpr std::int32_t kMovedPartitions = 3;

// The final contents of the topic in one cluster.  The key of a record names its transaction.
struct MovedLogs {
  std::map<std::pair<std::int32_t, std::int64_t>, std::string> values;
  std::map<std::string, std::size_t> committed_by_key;
};

MovedLogs read_moved_logs(ClusterClient& client) {
  MovedLogs logs;
  std::set<std::string> seen;
  for (std::int32_t index = 0; index < kMovedPartitions; ++index) {
    const PartitionName name{kMovedTopic, index};
    const LogRange all = read_whole_log(client, name);
    for (const Record& record : all.records) {
      if (!seen.insert(record.value).second) violation("duplicate record", record.value);
      logs.values[{index, record.offset}] = record.value;
    }
    client.insist(
        fmt::format("end a hanging transaction in {} at {}", name.to_string(), client.any_broker().address().host),
        [&] {
          const auto stable = list_offset(client, name, ListedOffset::kLatest, IsolationLevel::read_committed);
          return stable && stable->offset >= all.end_offset;
        });
    for (const Record& record : read_whole_log(client, name, IsolationLevel::read_committed).records)
      ++logs.committed_by_key[record.key];
  }
  return logs;
}

class LinkClientsWorkload final : public Workload {
 public:
  LinkClientsWorkload(const WorkloadContext& context, Random random)
      : context_(context),
        link_(*context.link),
        source_(context.brokers, random.branch("source")),
        destination_(link_.destination, random.branch("destination")) {
    for (const server::NodeAddress& proxy : context.bootstrap) {
      producers_.push_back({ClusterClient({proxy}, Random(random.next()))});
      writers_.emplace_back(ClusterClient({proxy}, Random(random.next())), "moved-" + proxy.host, random.percent(50))
          .producer.may_lose_state = link_.is_failover;
    }
  }

  void prepare() override {
    ClusterClient& client = producers_.front().client;
    client.create_topic(kMovedTopic, kMovedPartitions);
    client.insist("commit an offset",
                  [&] { return store_group_offset(client, kRestingGroup, {kMovedTopic}, 0) == wire::ErrorCode::NONE; });
    await_stable_offset(destination_, kRestingGroup, {kMovedTopic});  // The destination has a coordinator for it.
  }

  void run() override {
    RepeatedSteps steps(context_);
    for (Producer& producer : producers_) steps.add(producer.client, 400ms, [&] { return produce(producer); });
    for (Writer& writer : writers_) steps.add(writer.client, 800ms, [&] { return transact(writer); });
    steps.add(destination_, 600ms, [this] { return write_to_destination(); });
    for (const server::NodeAddress& broker : link_.destination) {
      ClusterClient& client = askers_.emplace_back(std::vector{broker}, Random(destination_.random().next()));
      if (!link_.is_failover) steps.add(client, 200ms, [&] { return ask_for_offset(client.any_broker()); });
    }
  }

  std::string verify() override {
    const std::size_t before_turn = acknowledged_.size();
    for (Producer& producer : producers_)
      producer.client.insist("produce after a move", [&] { return produce(producer); });
    for (Writer& writer : writers_) writer.client.insist("transact after a move", [&] { return transact(writer); });
    end_transactions_at_source();
    MovedLogs there = read_moved_logs(source_), here = read_moved_logs(destination_);
    for (const auto& [place, value] : there.values) {
      if (place.second < link_.reported_ends.at(place.first) && here.values[place] != value)
        violation("copy differs from its source", value);
    }
    std::size_t lost = 0;
    for (std::size_t number = 0; number < acknowledged_.size(); ++number) {
      const auto& [place, value] = acknowledged_[number];
      if (here.values[place] == value) continue;
      if (there.values[place] != value) violation("lost record", value);
      if (!link_.is_failover || number >= before_turn) violation("two writable sides", "only the source has " + value);
      ++lost;
    }
    verify_transactions(there, here);
    return fmt::format("records={} lost_as_reported={}", acknowledged_.size(), lost);
  }

 private:
  struct Producer {
    ClusterClient client;
    std::optional<std::int64_t> id;
    std::map<std::int32_t, std::int32_t> sequences;
    std::optional<std::pair<std::int32_t, Record>> pending;
    OwnedBytes batch;  // Has the pending record.
  };
  struct Writer {
    Writer(ClusterClient own, std::string id, bool is_version_2)
        : client(std::move(own)), producer(client, std::move(id), is_version_2) {}
    ClusterClient client;
    TransactionalClient producer;
    bool has_unused_epoch = false;
  };
  struct Transaction {
    std::size_t records = 0;
    bool may_commit = false;
    bool is_committed = false;
  };

  Record new_record(const std::string& key) { return {.key = key, .value = fmt::format("{}:{}", key, ++sent_)}; }

  void add_acknowledged(std::int32_t partition, std::int64_t offset, const Record& record) {
    note(fmt::format("Acknowledged {} partition={} offset={}", record.value, partition, offset));
    acknowledged_.emplace_back(std::pair(partition, offset), record.value);
  }

  // Often takes a new id.  If a copied batch had that id, its first record would count as a duplicate.
  bool produce(Producer& producer) {
    Random& random = producer.client.random();
    if (!producer.pending) {
      if (!producer.id || random.percent(10)) {
        producer.id = request_producer_id(producer.client);
        producer.sequences.clear();
      }
      if (!producer.id) return false;
      const auto& [index, next] =
          producer.pending.emplace(random.between(0, kMovedPartitions - 1), new_record("idempotent"));
      producer.batch = encode_batch({next}, {.producer = {*producer.id, 0}, .sequence = producer.sequences[index]});
    }
    const auto [partition, record] = *producer.pending;
    const ProduceResult result = produce_to_leader(producer.client, {kMovedTopic, partition}, producer.batch);
    constexpr auto kGap = wire::ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER;
    if (result.error == kGap && link_.is_failover) {
      producer.id.reset();
      producer.pending.reset();
    }
    if (!check_success(result.error, "Produce", record.value, {kGap})) return false;
    add_acknowledged(partition, result.base_offset, record);
    ++producer.sequences[partition];
    producer.pending.reset();
    return true;
  }

  bool transact(Writer& writer) {
    TransactionalClient& producer = writer.producer;
    Random& random = writer.client.random();
    if (!std::exchange(writer.has_unused_epoch, false) && !producer.initialize(15s)) return false;
    const std::string name = fmt::format("{}/{}", producer.id(), transactions_.size());
    Transaction& transaction = transactions_[name];
    for (int left = random.between(1, 3); left > 0; --left, ++transaction.records) {
      const PartitionName partition{kMovedTopic, random.between(0, kMovedPartitions - 1)};
      const Record record = new_record(name);
      const auto offset = producer.produce(partition, {record});
      if (!offset) return false;
      add_acknowledged(partition.index, *offset, record);
      if (random.percent(30) && !producer.commit_offset(producer.id(), partition, *offset + 1)) return false;
      std::this_thread::sleep_for(random.between(1ms, 500ms));
    }
    transaction.may_commit = random.percent(70);
    if (!producer.end(transaction.may_commit)) return false;
    note(fmt::format("Ended transaction={} commits={}", name, transaction.may_commit));
    transaction.is_committed = transaction.may_commit;
    writer.has_unused_epoch = producer.is_version_2();
    return true;
  }

  // After a jump of the clock, their time-out can take minutes.
  void end_transactions_at_source() {
    for (const Writer& writer : writers_) {
      TransactionalClient successor(source_, writer.producer.id(), false);
      source_.insist("end a transaction at the source", [&] { return successor.initialize(15s); });
    }
  }

  // A broker that was paused during the switch may still take itself for the coordinator.
  bool ask_for_offset(Connection& broker) {
    const bool is_imported = link_.is_promoted();
    wire::OffsetFetchRequest request{.group_id = kRestingGroup};
    request.topics->push_back({.name = kMovedTopic, .partition_indexes = {0}});
    const auto response = broker.call<wire::OffsetFetchResponse>(request, 7, 1s);
    if (!is_imported || !response || response->error_code != wire::ErrorCode::NONE) return true;
    const auto& result = sole_result(sole_result(response->topics, "OffsetFetch").partitions, "OffsetFetch");
    if (result.error_code == wire::ErrorCode::NONE && result.committed_offset != 0)
      violation("no offset after a switch", broker.address().host);
    return true;
  }

  // Avoids the proxies.
  bool write_to_destination() {
    const PartitionName partition{kMovedTopic, destination_.random().between(0, kMovedPartitions - 1)};
    const Record record = new_record("direct");
    const ProduceResult result = produce_to_leader(destination_, partition, encode_batch({record}));
    if (!check_success_leniently(result.error, "Produce", record.value)) return false;
    if (!link_.is_committed()) violation("two writable sides", "a copy has accepted " + record.value);
    add_acknowledged(partition.index, result.base_offset, record);
    return true;
  }

  // A failover may cut a transaction that the source has committed.  The destination must not commit a part of another.
  void verify_transactions(MovedLogs& there, MovedLogs& here) {
    for (const auto& [name, transaction] : transactions_) {
      const std::size_t visible = here.committed_by_key[name];
      if (visible > 0 && !transaction.may_commit) violation("read of an open or aborted transaction", name);
      if (visible == transaction.records || (link_.is_failover && there.committed_by_key[name] > 0)) continue;
      if (visible > 0) violation("torn transaction", name);
      if (transaction.is_committed) violation("lost transaction", name);
    }
    for (const Writer& writer : writers_) {
      for (std::int32_t index = 0; index < kMovedPartitions; ++index) {
        const std::string& group = writer.producer.id();
        const std::int64_t offset = await_stable_offset(destination_, group, {kMovedTopic, index});
        if (offset == -1 || (link_.is_failover && offset == link_.reported_ends.at(index))) continue;
        const std::string& value = here.values[{index, offset - 1}];
        if (!value.starts_with(group) || !transactions_.at(value.substr(0, value.find(':'))).may_commit)
          violation("wrong offset after transactions",
                    fmt::format("group={} partition={} offset={}", group, index, offset));
      }
    }
  }

  const WorkloadContext& context_;
  const WorkloadContext::Link& link_;
  ClusterClient source_;
  ClusterClient destination_;
  std::deque<Producer> producers_;
  std::deque<Writer> writers_;
  std::deque<ClusterClient> askers_;
  std::map<std::string, Transaction> transactions_;
  std::vector<std::pair<std::pair<std::int32_t, std::int64_t>, std::string>> acknowledged_;
  std::int64_t sent_ = 0;
};

}  // namespace

WorkloadPtr link_clients(const WorkloadContext& context, Random random) {
  return std::make_unique<LinkClientsWorkload>(context, random);
}

}  // namespace muir::simulation
