#pragma once

#include <fmt/ranges.h>

#include "compat-tests/faults/simulation/clients/stored_offsets.h"
#include "compat-tests/faults/simulation/clients/tenant_requests.h"
#include "compat-tests/faults/simulation/clients/transactional_client.h"
#include "compat-tests/faults/simulation/runner/checked_cluster.h"
#include "compat-tests/faults/simulation/system/journal.h"

namespace muir::simulation {

// Everything that an application can read.
struct ApplicationState {
  bool operator==(const ApplicationState&) const = default;
  std::string to_string() const { return fmt::format("offset={} keys={} records={}", offset, keys, records); }

  std::map<std::int64_t, std::string> records;
  std::map<std::string, std::string> keys;
  std::int64_t offset = -1;
};

// It has a log, a compacted table, a group and a transactional id, and works only when the operator calls it.
class SteppedApplication {
 public:
  SteppedApplication(const std::string& id, bool is_tenant, Random random)
      : name(id), log{id + "-log"}, table{id + "-table"}, is_tenant_(is_tenant), random_(random) {}

  void create(const Cluster& cluster) {
    ClusterClient administrator(cluster.broker_addresses(), Random(random_.next()));
    if (is_tenant_) administrator.insist("create a tenant", [&] { return try_create_tenant(administrator, name); });
    ClusterClient client = client_of(cluster);
    const Settings compacted{{"cleanup.policy", "compact"},
                             {"delete.retention.ms", "1000"},
                             {"min.cleanable.dirty.ratio", "0"},
                             {"segment.ms", is_tenant_ ? "3600000" : "300"}};
    client.insist("create topics", [&] {
      return client.try_create_topic(log.topic, 1) && client.try_create_topic(table.topic, 1, compacted);
    });
  }

  // Returns the state after some transactions.  One more stays open, with records that nobody may read.
  ApplicationState work(const Cluster& cluster, int transactions = 3) {
    ClusterClient client = client_of(cluster);
    TransactionalClient producer(client, name, random_.percent(50));
    for (; transactions > 0; --transactions, sleep_for(random_.between(0ms, 700ms)))
      client.insist("commit in " + name, [&] { return write(producer) && producer.end(true); });
    client.insist("await the markers of " + name, [&] { return producer.initialize(60s); });
    ApplicationState state = read(cluster);
    if (random_.percent(40)) write(producer);
    return state;
  }

  // Starts the application, which aborts its open transaction.
  void expect(const Cluster& cluster, const ApplicationState& expected, std::string_view when) {
    ClusterClient client = client_of(cluster);
    TransactionalClient producer(client, name, false);
    client.insist("start " + name, [&] { return producer.initialize(60s); });
    ApplicationState found;
    // A leader that was replaced can still serve an older state.
    if (!wait_until([&] { return (found = read(cluster)) == expected; }, now() + 60s, 3s))
      violation(fmt::format("other state {}", when),
                fmt::format("{} has {} instead of {}", name, found.to_string(), expected.to_string()));
  }

  const std::string name;
  ApplicationState state;
  struct {
    std::string value;
    std::int64_t offset = -1;
    std::vector<Record> changes;
  } last;  // The records of the last write().

  ClusterClient client_of(const Cluster& cluster) {
    if (!is_tenant_) return {cluster.broker_addresses(), Random(random_.next())};
    return {cluster.broker_addresses(kSaslPort), Random(random_.next()), Login{name, "secret"}};
  }

  bool write(TransactionalClient& producer) {
    const std::string value = fmt::format("{}", ++sent_);
    std::vector<Record> changes(random_.between(1, 3));
    for (Record& one : changes)
      one = {.key = fmt::format("key-{}", random_.below(12)), .value = random_.percent(40) ? "" : value};
    if (!producer.initialize(60s) || !producer.produce(table, changes)) return false;
    const auto offset = producer.produce(log, {{.value = value}});
    last = {value, offset.value_or(-1), changes};
    return offset && producer.commit_offset(name, log, *offset + 1);
  }

  ApplicationState read(const Cluster& cluster) {
    ClusterClient client = client_of(cluster);
    ApplicationState found{.offset = await_stable_offset(client, name, log)};
    for (const Record& one : read_whole_log(client, log, IsolationLevel::read_committed).records)
      found.records[one.offset] = one.value;
    for (const Record& one : read_whole_log(client, table, IsolationLevel::read_committed).records)
      found.keys[one.key] = one.value;
    std::erase_if(found.keys, [](const auto& one) { return one.second.empty(); });
    return found;
  }

  PartitionName log;
  PartitionName table;

 private:
  const bool is_tenant_;
  Random random_;
  int sent_ = 0;
};

}  // namespace muir::simulation
