// The load of `./dev bench report` from the producer and the consumer of librdkafka, with their default settings.  It
// runs the commands on standard input, which stock_clients.py describes.  Any failure ends the process.
#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <random>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include <librdkafka/rdkafkacpp.h>

namespace muir::compat {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kRecordBytes = 1024;
constexpr int kPatienceMs = 60'000;
constexpr int kPollMs = 100;

struct Command {
  std::string verb, bootstrap, topic;
  int partitions = 0;
  std::size_t records = 0, rate = 0;
};

[[noreturn]] void fail(const std::string& reason) {
  std::cerr << "librdkafka_load: " << reason << '\n';
  std::_Exit(1);
}

void check(RdKafka::ErrorCode error, const std::string& action) {
  if (error != RdKafka::ERR_NO_ERROR) fail("failed to " + action + ": " + RdKafka::err2str(error));
}

std::unique_ptr<RdKafka::Conf> configuration(const std::map<std::string, std::string>& settings) {
  std::unique_ptr<RdKafka::Conf> conf{RdKafka::Conf::create(RdKafka::Conf::CONF_GLOBAL)};
  std::string error;
  for (const auto& [key, value] : settings) {
    if (conf->set(key, value, error) != RdKafka::Conf::CONF_OK) fail(error);
  }
  return conf;
}

// A consumer of all partitions of a topic.  It needs the name of a group, but neither joins it nor commits.
class Reader {
 public:
  explicit Reader(const Command& command) : topic_{command.topic}, partitions_{command.partitions} {
    const auto conf = configuration(
        {{"bootstrap.servers", command.bootstrap}, {"group.id", "stock-load"}, {"enable.auto.commit", "false"}});
    std::string error;
    consumer_.reset(RdKafka::KafkaConsumer::create(conf.get(), error));
    if (!consumer_) fail(error);
  }
  ~Reader() { consumer_->close(); }

  void start(bool at_end) {
    std::vector<RdKafka::TopicPartition*> positions;
    for (int partition = 0; partition < partitions_; ++partition) {
      std::int64_t low = 0, high = 0;
      if (at_end)
        check(consumer_->query_watermark_offsets(topic_, partition, &low, &high, kPatienceMs), "list offsets");
      positions.push_back(RdKafka::TopicPartition::create(topic_, partition, high));
    }
    check(consumer_->assign(positions), "assign the partitions");
    RdKafka::TopicPartition::destroy(positions);
  }

  // Returns null if no record has arrived in time.
  std::unique_ptr<RdKafka::Message> next(int timeout_ms) {
    std::unique_ptr<RdKafka::Message> message{consumer_->consume(timeout_ms)};
    if (message->err() == RdKafka::ERR__TIMED_OUT) return nullptr;
    check(message->err(), "consume");
    return message;
  }

  std::string read(std::size_t records) {
    start(false);
    std::size_t bytes = 0;
    for (std::size_t count = 0; count < records; ++count) {
      const auto message = next(kPatienceMs);
      if (!message) fail("read only " + std::to_string(count) + " records");
      bytes += message->len();
    }
    check(consumer_->unassign(), "give up the partitions");
    return "{\"bytes\":" + std::to_string(bytes) + "}";
  }

 private:
  std::string topic_;
  int partitions_;
  std::unique_ptr<RdKafka::KafkaConsumer> consumer_;
};

// A producer, and a consumer that reads what it writes.  A value begins with its index in the command.  One thread
// takes the delivery reports, and another the records.
class Writer : private RdKafka::DeliveryReportCb {
 public:
  explicit Writer(const Command& command) : reader_{command} {
    const auto conf = configuration({{"bootstrap.servers", command.bootstrap}});
    std::string error;
    if (conf->set("dr_cb", this, error) != RdKafka::Conf::CONF_OK) fail(error);
    producer_.reset(RdKafka::Producer::create(conf.get(), error));
    if (!producer_) fail(error);
    reader_.start(true);
    reports_ = std::jthread([this](const std::stop_token& stop) {
      while (!stop.stop_requested()) producer_->poll(kPollMs);
    });
    follower_ = std::jthread([this](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        if (const auto message = reader_.next(kPollMs)) note(received_, *message);
      }
    });
  }

  std::string write(const Command& command) {
    std::vector<std::uint32_t> value(kRecordBytes / sizeof(std::uint32_t));
    std::ranges::generate(value, std::mt19937{std::random_device{}()});
    begin(command);
    for (std::uint32_t index = 0; index < command.records; ++index) {
      std::this_thread::sleep_until(due(index));
      value.front() = index;
      check(producer_->produce(command.topic, RdKafka::Topic::PARTITION_UA, RdKafka::Producer::RK_MSG_COPY,
                               value.data(), kRecordBytes, nullptr, 0, 0, nullptr),
            "produce");
    }
    std::unique_lock lock{mutex_};
    if (!is_complete_.wait_for(lock, std::chrono::milliseconds{kPatienceMs}, [&] { return events_left_ == 0; }))
      fail(std::to_string(events_left_) + " acknowledgements or records did not arrive");
    return "{\"acknowledged\":" + to_json(acknowledged_) + ",\"received\":" + to_json(received_) + "}";
  }

 private:
  using Latencies = std::vector<std::int64_t>;  // In microseconds, by index.  Zero until the event.

  static std::string to_json(const Latencies& latencies) {
    std::string text;
    for (const std::int64_t latency : latencies) text += (text.empty() ? "" : ",") + std::to_string(latency);
    return "[" + text + "]";
  }

  void begin(const Command& command) {
    const std::lock_guard lock{mutex_};
    acknowledged_.assign(command.records, 0);
    received_.assign(command.records, 0);
    events_left_ = 2 * command.records;
    rate_ = command.rate;
    began_ = Clock::now();
  }

  Clock::time_point due(std::size_t index) const {
    return began_ + std::chrono::nanoseconds{index * 1'000'000'000 / rate_};
  }

  void note(Latencies& latencies, const RdKafka::Message& message) {
    std::uint32_t index = 0;
    if (message.len() != kRecordBytes) fail("a record has the wrong size");
    std::memcpy(&index, message.payload(), sizeof index);
    const std::lock_guard lock{mutex_};
    if (index >= latencies.size() || latencies[index] != 0) fail("record " + std::to_string(index) + " arrived twice");
    latencies[index] = std::chrono::duration_cast<std::chrono::microseconds>(Clock::now() - due(index)).count() + 1;
    if (--events_left_ == 0) is_complete_.notify_one();
  }

  void dr_cb(RdKafka::Message& message) override {
    check(message.err(), "deliver a record");
    note(acknowledged_, message);
  }

  Reader reader_;
  std::unique_ptr<RdKafka::Producer> producer_;
  std::mutex mutex_;  // For the members below.  The main thread is their only writer outside of note().
  std::condition_variable is_complete_;
  Latencies acknowledged_, received_;
  std::size_t events_left_ = 0, rate_ = 1;
  Clock::time_point began_;
  std::jthread reports_, follower_;  // Last, so that they end first.
};

void run() {
  std::map<std::string, Writer> writers;
  std::map<std::string, Reader> readers;
  for (std::string line; std::getline(std::cin, line); std::cout.flush()) {
    Command command;
    std::istringstream{line} >> command.verb >> command.bootstrap >> command.topic >> command.partitions >>
        command.records >> command.rate;
    if (command.verb == "write") {
      std::cout << writers.try_emplace(command.bootstrap, command).first->second.write(command) << '\n';
    } else if (command.verb == "read") {
      std::cout << readers.try_emplace(command.bootstrap, command).first->second.read(command.records) << '\n';
    } else {
      writers.clear();
      readers.clear();
      std::cout << "{}\n";
    }
  }
}

}  // namespace
}  // namespace muir::compat

int main() { muir::compat::run(); }
