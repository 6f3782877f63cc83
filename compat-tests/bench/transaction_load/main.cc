// The load of `./dev bench transactions` (docs/internals/benchmarks.md): transactional producers on one thread,
// against one broker. Creates the topic, measures, verifies the log, deletes the topic, and prints the figures as one
// JSON object.
#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <ctime>
#include <deque>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <fmt/format.h>
#include <sys/epoll.h>

#include "compat-tests/bench/transaction_load/committed_records.h"
#include "compat-tests/bench/transaction_load/transaction_lane.h"
#include "server/cli/bench/cpu_usage.h"
#include "server/cli/bench/latency_histogram.h"
#include "server/cli/bench/load_connection.h"
#include "server/client/connection/socket.h"
#include "wire/base/owned_fd.h"
#include "wire/schema/find_coordinator_request.h"
#include "wire/schema/find_coordinator_response.h"
#include "wire/schema/init_producer_id_request.h"
#include "wire/schema/init_producer_id_response.h"

namespace muir::compat {
namespace {

using server::BrokerClient;
using server::client_error;
using server::ClientResult;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;
using wire::ErrorCode;

constexpr std::chrono::seconds kTimeout{60};  // For a coordinator, and for the last transactions.
constexpr std::int8_t kTransactionKey = 1;
constexpr int kEventsMax = 512;

struct Options {
  std::string address;
  std::string topic;
  std::int32_t producers = 0;
  milliseconds warmup{0};
  milliseconds duration{0};
  std::string cpu_of;  // A file for read_cpu_usage().
};

// Totals since the start of the load.
struct Sample {
  Instant at;
  std::int64_t commits = 0;
  std::int64_t retries = 0;
  nanoseconds broker_cpu{0};
  std::clock_t own_cpu = 0;
};

// Retries until the broker has created and loaded the partition of the transactional id.
ClientResult<server::ProducerIdentity> init_transactions(BrokerClient& client, std::string_view transactional_id) {
  const wire::FindCoordinatorRequest find{.key_type = kTransactionKey, .coordinator_keys = {transactional_id}};
  const wire::InitProducerIdRequest init{.transactional_id = transactional_id, .transaction_timeout_ms = 60'000};
  for (const Instant deadline = system_clock().now() + kTimeout;; std::this_thread::sleep_for(milliseconds(20))) {
    const auto found = client.call<wire::FindCoordinatorResponse>(find);
    if (!found) return found.error();
    const auto response = client.call<wire::InitProducerIdResponse>(init);
    if (!response) return response.error();
    const ErrorCode error = response->error_code;
    if (error == ErrorCode::NONE) {
      return server::ProducerIdentity{ProducerId{response->producer_id}, response->producer_epoch};
    }
    const bool is_retriable = error == ErrorCode::NOT_COORDINATOR || error == ErrorCode::COORDINATOR_NOT_AVAILABLE ||
                              error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS ||
                              error == ErrorCode::CONCURRENT_TRANSACTIONS;
    if (!is_retriable || system_clock().now() >= deadline) {
      return client_error(fmt::format("InitProducerId for {}: {}", transactional_id, name(error)));
    }
  }
}

// The producers and their event loop.  `options` and `topic` outlive it.
class TransactionLoad {
 public:
  TransactionLoad(const Options& options, const server::TargetTopic& topic) : options_(options), topic_(topic) {}

  ClientResult<> connect() {
    while (std::ssize(producers_) < options_.producers) {
      auto added = add_producer();
      if (!added) return added;
    }
    return {};
  }

  // Commits transactions for `duration`.  With `is_measured`, records the latency of those that begin in that time,
  // whenever they end.
  ClientResult<Sample> run(milliseconds duration, bool is_measured) {
    const Instant until = system_clock().now() + duration;
    if (is_measured) measured_from_ = until - duration;
    while (system_clock().now() < until) {
      const auto turned = turn(until);
      if (!turned) return turned.error();
    }
    return sample();
  }

  // Commits the open transactions, and returns the number of commits of each producer.
  ClientResult<std::vector<std::int32_t>> drain() {
    for (const Producer& producer : producers_) producer.lane.begin_drain();
    const Instant deadline = system_clock().now() + kTimeout;
    std::vector<std::int32_t> commits;
    for (const Producer& producer : producers_) {
      while (producer.lane.is_in_transaction()) {
        if (system_clock().now() >= deadline) return client_error("a transaction did not end");
        const auto turned = turn(deadline);
        if (!turned) return turned.error();
      }
      commits.push_back(producer.lane.commits());
    }
    return commits;
  }

  const server::LatencyHistogram& latency() const { return latency_; }

 private:
  struct Producer {
    TransactionLane& lane;
    server::LoadConnection connection;  // Owns the lane.
  };

  ClientResult<> add_producer() {
    auto client = BrokerClient::connect(options_.address, dialer_);
    if (!client) return client.error();
    if (client->versions().of(wire::ApiKey::PRODUCE) < TransactionLane::kProduceVersionMin ||
        client->versions().of(wire::ApiKey::END_TXN) < TransactionLane::kEndTxnVersionMin) {
      return client_error("the broker does not support transaction version 2");
    }
    const auto index = static_cast<std::int32_t>(producers_.size());
    const std::string transactional_id = fmt::format("bench-{}", index);
    const auto identity = init_transactions(*client, transactional_id);
    if (!identity) return identity.error();
    auto lane = std::make_unique<TransactionLane>(index, transactional_id, *identity, topic_, client->versions());
    producers_.push_back({*lane, {std::move(*client).release(), std::move(lane), 1, scratch_}});
    epoll_event event{.events = EPOLLIN, .data = {.ptr = &producers_.back()}};
    if (::epoll_ctl(poll_.get(), EPOLL_CTL_ADD, producers_.back().connection.fd(), &event) != 0) {
      return server::client_system_error("epoll_ctl");
    }
    return {};
  }

  // A request is small and the only one on its connection, so the socket always has room for it.
  ClientResult<> send(Producer& producer) {
    auto sent = producer.connection.send_due(true);
    send_at_ = std::min(send_at_, producer.lane.retry_at());
    return sent;
  }

  ClientResult<> send_all() {
    send_at_ = Instant::max();
    for (Producer& producer : producers_) {
      auto sent = send(producer);
      if (!sent) return sent;
    }
    return {};
  }

  ClientResult<> serve(Producer& producer) {
    auto received = producer.connection.receive([&](const server::LoadConnection::Completed& completed) {
      const auto& latency = completed.progress.latency;
      if (latency && system_clock().now() - *latency >= measured_from_) latency_.record(*latency);
    });
    if (!received) return received;
    return send(producer);
  }

  ClientResult<> turn(Instant until) {
    const Instant now = system_clock().now();
    if (now >= send_at_) return send_all();
    const auto wait = std::chrono::ceil<milliseconds>(std::max(std::min(until, send_at_), now) - now);
    std::array<epoll_event, kEventsMax> events;
    const int count = ::epoll_wait(poll_.get(), events.data(), kEventsMax, static_cast<int>(wait.count()));
    if (count < 0 && errno != EINTR) return server::client_system_error("epoll_wait");
    for (int i = 0; i < count; ++i) {
      auto served = serve(*static_cast<Producer*>(events[static_cast<std::size_t>(i)].data.ptr));
      if (!served) return served;
    }
    return {};
  }

  ClientResult<Sample> sample() const {
    const auto broker_cpu = server::read_cpu_usage(options_.cpu_of);
    if (!broker_cpu) return broker_cpu.error();
    Sample totals{.at = system_clock().now(), .broker_cpu = *broker_cpu, .own_cpu = std::clock()};
    for (const Producer& producer : producers_) {
      totals.commits += producer.lane.commits();
      totals.retries += producer.lane.retries();
    }
    return totals;
  }

  const Options& options_;
  const server::TargetTopic& topic_;
  const server::Dialer dialer_;
  const OwnedFd poll_{::epoll_create1(EPOLL_CLOEXEC)};
  server::LoadConnection::Scratch scratch_ = server::LoadConnection::Scratch(4096);
  std::deque<Producer> producers_;
  Instant send_at_ = Instant::min();  // When the next producer without a request in flight is due.
  Instant measured_from_ = Instant::max();
  server::LatencyHistogram latency_;
};

std::string to_json(const Sample& first, const Sample& last, const server::LatencyHistogram& latency,
                    std::int64_t verified_records) {
  const auto seconds = [](nanoseconds time) { return std::chrono::duration<double>(time).count(); };
  return fmt::format(R"({{"commits":{},"retries":{},"elapsed_seconds":{},"broker_cpu_seconds":{},)"
                     R"("driver_cpu_seconds":{},"p50_seconds":{},"p99_seconds":{},"verified_records":{}}})",
                     last.commits - first.commits, last.retries - first.retries, seconds(last.at - first.at),
                     seconds(last.broker_cpu - first.broker_cpu),
                     static_cast<double>(last.own_cpu - first.own_cpu) / CLOCKS_PER_SEC, seconds(latency.at(0.5)),
                     seconds(latency.at(0.99)), verified_records);
}

ClientResult<std::string> measure(const Options& options) {
  auto client = BrokerClient::connect(options.address);
  if (!client) return client.error();
  const auto topic = server::prepare_topic(*client, {.topic = options.topic, .create_partitions = kPartitions});
  if (!topic) return topic.error();
  TransactionLoad load(options, *topic);
  const auto connected = load.connect();
  if (!connected) return connected.error();
  const auto first = load.run(options.warmup, false);
  if (!first) return first.error();
  const auto last = load.run(options.duration, true);
  if (!last) return last.error();
  const auto commits = load.drain();
  if (!commits) return commits.error();
  const auto verified = verify_committed_records(*client, *topic, *commits);
  if (!verified) return verified.error();
  const auto deleted = server::delete_topic(*client, *topic);
  if (!deleted) return deleted.error();
  return to_json(*first, *last, load.latency(), *verified);
}

}  // namespace
}  // namespace muir::compat

int main(int argc, char** argv) {
  if (argc != 7) {
    fmt::print(stderr, "usage: transaction_load HOST:PORT TOPIC PRODUCERS WARMUP_MS DURATION_MS CPU_FILE\n");
    return 2;
  }
  const auto report = muir::compat::measure({.address = argv[1],
                                             .topic = argv[2],
                                             .producers = std::stoi(argv[3]),
                                             .warmup = std::chrono::milliseconds(std::stoi(argv[4])),
                                             .duration = std::chrono::milliseconds(std::stoi(argv[5])),
                                             .cpu_of = argv[6]});
  fmt::print(report ? stdout : stderr, "{}\n", report ? *report : report.error().message);
  return report ? 0 : 1;
}
