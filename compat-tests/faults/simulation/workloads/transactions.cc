#include <algorithm>
#include <deque>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/workloads/live_reader.h"
#include "compat-tests/faults/simulation/workloads/repeated_steps.h"
#include "compat-tests/faults/simulation/workloads/transaction_writer.h"
#include "compat-tests/faults/simulation/workloads/workload.h"
#include "wire/schema/describe_transactions_request.h"
#include "wire/schema/describe_transactions_response.h"
#include "wire/schema/list_transactions_request.h"
#include "wire/schema/list_transactions_response.h"

namespace muir::simulation {
namespace {

// Transactional producers of both protocol versions, and a read_committed consumer.
class TransactionsWorkload final : public Workload {
 public:
  TransactionsWorkload(const WorkloadContext& context, Random random)
      : context_(context),
        random_(random),
        client_(context.bootstrap, random.branch("client")),
        history_(new_topic_history(kTopic, random_.between(2, 3))),
        reader_({context.bootstrap, random.branch("reader")}, history_.topic(), reader_options()) {
    for (int number = random_.between(2, 3); number > 0; --number) {
      const bool is_version_2 = random_.percent(60);
      writers_.emplace_back(ClusterClient(context.bootstrap, Random(random_.next())), history_,
                            fmt::format("writer-{}-v{}", number, is_version_2 ? 2 : 1), is_version_2);
    }
  }

  void configure(Settings& nodes) override {
    nodes["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = random_.one_of({"300", "1000"});
    nodes["transaction.remove.expired.transaction.cleanup.interval.ms"] = "10000";
    if (random_.percent(30)) nodes["transaction.state.log.load.buffer.size"] = "500";
    if (random_.percent(20)) nodes["add.partitions.to.txn.retry.backoff.max.ms"] = "0";
  }

  void prepare() override {
    Settings settings;
    if (random_.percent(50)) settings["segment.ms"] = random_.one_of({"2000", "10000"});
    client_.create_topic(kTopic, static_cast<std::int32_t>(history_.topic().size()), context_.with_tiering(settings));
    client_.insist("find a group coordinator",
                   [&] { return client_.coordinator(CoordinatorType::group, kTopic) != nullptr; });
    restart_writers();
  }

  void run() override {
    RepeatedSteps steps(context_);
    for (TransactionWriter& writer : writers_) steps.add(writer.client(), 1s, [&writer] { return writer.step(); });
    steps.add(reader_.client(), 400ms, [this] { return reader_.poll(); });
    steps.add(client_, 4s, [this] {
      const TransactionalClient& producer = random_.pick(writers_).producer();
      const auto state = describe(producer);
      return state && is_listed(producer, *state);
    });
  }

  std::string verify() override {
    restart_writers();
    await_stable_partitions();  // The markers of new transactions would hide a hanging one.
    for (TransactionWriter& writer : writers_) {
      writer.client().insist("commit as " + writer.producer().id(), [&] { return writer.commit_one(); });
      await_state(writer.producer(), "CompleteCommit");
    }
    if (random_.percent(30)) {
      TransactionWriter& writer = random_.pick(writers_);
      writer.client().insist("write as " + writer.producer().id(), [&] { return writer.abandon_one(); });
      await_state(writer.producer(), "CompleteAbort");
    }
    await_stable_partitions();
    reader_.catch_up();
    return history_.verify(client_);
  }

 private:
  static constexpr const char* kTopic = "transactional";

  LiveReader::Options reader_options() {
    const auto on_record = [this](const PartitionHistory& partition, const Record& record) {
      history_.add_committed_read(partition, record);
    };
    return {.isolation = IsolationLevel::read_committed,
            .uses_sessions = random_.percent(50),
            .on_record = on_record,
            .racks = context_.racks};
  }

  void restart_writers() {
    for (TransactionWriter& writer : writers_)
      writer.client().insist("initialize " + writer.producer().id(), [&] { return writer.restart(); });
  }

  void await_stable_partitions() {
    for (const PartitionHistory& partition : history_.topic())
      client_.insist("end a hanging transaction in " + partition.name().to_string(),
                     [&] { return is_stable(partition.name()); });
  }

  bool is_stable(const PartitionName& partition) {
    const auto end = list_offset(client_, partition, ListedOffset::kLatest);
    const auto stable_end = list_offset(client_, partition, ListedOffset::kLatest, IsolationLevel::read_committed);
    const auto producers = describe_producers(client_, partition);
    const auto is_open = [](const auto& producer) { return producer.current_txn_start_offset >= 0; };
    return end && stable_end && producers && stable_end->offset >= end->offset &&
           std::ranges::none_of(*producers, is_open);
  }

  // A delayed InitProducerId changes the state to Empty.
  void await_state(const TransactionalClient& producer, std::string_view expected) {
    client_.insist(fmt::format("describe and list {} as {}", producer.id(), expected), [&] {
      const auto state = describe(producer);
      return (state == expected || state == "Empty") && is_listed(producer, *state);
    });
  }

  // Returns the state of a transactional id.
  std::optional<std::string> describe(const TransactionalClient& producer) {
    Connection* const coordinator = client_.coordinator(CoordinatorType::transaction, producer.id());
    if (coordinator == nullptr) return std::nullopt;
    const wire::DescribeTransactionsRequest request{.transactional_ids = {producer.id()}};
    const auto response = coordinator->call<wire::DescribeTransactionsResponse>(request, 0);
    if (!response) return std::nullopt;
    const auto& result = sole_result(response->transaction_states, "DescribeTransactions");
    if (!check_success(result.error_code, "DescribeTransactions", producer.id())) return std::nullopt;
    if (result.producer_id != producer.producer().id)
      violation("wrong description of a transaction",
                fmt::format("id={} producer_id={}", producer.id(), result.producer_id));
    return std::string(result.transaction_state);
  }

  bool is_listed(const TransactionalClient& producer, std::string_view state) {
    Connection* const coordinator = client_.coordinator(CoordinatorType::transaction, producer.id());
    if (coordinator == nullptr) return false;
    wire::ListTransactionsRequest request{.state_filters = {state}};
    const auto version = static_cast<std::int16_t>(random_.between(0, 2));
    if (version == 2) {
      request.transactional_id_pattern = producer.id();
    } else {
      request.producer_id_filters = {producer.producer().id};
    }
    const auto response = coordinator->call<wire::ListTransactionsResponse>(request, version);
    if (!response || !check_success(response->error_code, "ListTransactions", producer.id())) return false;
    for (const auto& listed : response->transaction_states) {
      if (listed.transactional_id == producer.id() && listed.transaction_state == state) continue;
      violation("wrong list of transactions",
                fmt::format("{} in {} passed the filter for {} in {}", listed.transactional_id,
                            listed.transaction_state, producer.id(), state));
    }
    return !response->transaction_states.empty();
  }

  const WorkloadContext& context_;
  Random random_;
  ClusterClient client_;
  TransactionHistory history_;
  LiveReader reader_;
  std::deque<TransactionWriter> writers_;
};

}  // namespace

WorkloadPtr transactions(const WorkloadContext& context, Random random) {
  return std::make_unique<TransactionsWorkload>(context, random);
}

}  // namespace muir::simulation
