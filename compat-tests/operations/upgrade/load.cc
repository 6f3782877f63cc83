// upgrade_load HISTORY TOPIC PARTITIONS KEY=VALUE...: two idempotent producers and a consumer group of two, until
// SIGTERM. The group then reads the rest.  Each connection that a client loses is written to the history as `broken`.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include <librdkafka/rdkafkacpp.h>

#include "compat-tests/faults/node/history.h"

namespace muir::compat {
namespace {

using Settings = std::map<std::string, std::string>;

constexpr int kClients = 2;  // The number of producers, and also of group members.
constexpr int kPatienceMs = 120'000;
constexpr int kOutstandingMax = 2000;
constexpr int kBurst = 10;  // Records that a producer sends at once.
constexpr std::size_t kKeyBytes = 1000;

std::atomic<bool> stopping{false};

struct Load {
  History history;
  std::string topic;
  int partitions;
  Settings settings;
  std::atomic<int> assigned_members{0};
  std::atomic<int> ended_producers{0};
  std::atomic<std::int64_t> acknowledged{0};
  std::atomic<std::int64_t> read{0};
};

// librdkafka reports the loss of an idle connection only in its debug log.
class Client : private RdKafka::EventCb {
 protected:
  Client(Load& load, std::string name) : load_(load), name_(std::move(name)) {}

  std::unique_ptr<RdKafka::Conf> configuration(Settings settings) {
    std::unique_ptr<RdKafka::Conf> conf{RdKafka::Conf::create(RdKafka::Conf::CONF_GLOBAL)};
    settings.insert(load_.settings.begin(), load_.settings.end());
    settings.insert({{"client.id", name_}, {"debug", "broker"}});
    std::string error;
    conf->set("event_cb", static_cast<RdKafka::EventCb*>(this), error);
    for (const auto& [key, value] : settings)
      if (conf->set(key, value, error) != RdKafka::Conf::CONF_OK) throw std::runtime_error(error);
    return conf;
  }

  void broken(std::string why) {
    std::ranges::replace_if(why, [](char c) { return c == '"' || c == '\\' || c == '\n'; }, ' ');
    load_.history.broken(name_, why);
  }

  Load& load_;

 private:
  void event_cb(RdKafka::Event& event) override {
    const std::string text = event.str();
    std::fprintf(stderr, "%s %s\n", name_.c_str(), text.c_str());
    if (event.type() == RdKafka::Event::EVENT_ERROR && event.fatal()) return broken(text);
    for (const char* const sign : {"Disconnected", "Connection refused", "Connection reset", "Broken pipe"})
      if (text.find(sign) != std::string::npos) return broken("disconnect: " + text);
  }

  const std::string name_;
};

class Producer final : Client, RdKafka::DeliveryReportCb {
 public:
  Producer(Load& load, int number) : Client(load, "producer-" + std::to_string(number)), number_(number) {}

  void run() {
    const auto conf = configuration({{"enable.idempotence", "true"}, {"linger.ms", "2"}, {"retry.backoff.ms", "20"}});
    std::string error;
    conf->set("dr_cb", static_cast<RdKafka::DeliveryReportCb*>(this), error);
    const std::unique_ptr<RdKafka::Producer> producer(RdKafka::Producer::create(conf.get(), error));
    if (!producer) throw std::runtime_error(error);
    for (std::int64_t next = 0; !stopping; std::this_thread::sleep_for(std::chrono::milliseconds(40))) {
      const bool may_send = load_.assigned_members == kClients && producer->outq_len() < kOutstandingMax;
      for (int i = 0; may_send && i < kBurst; ++i) send(*producer, next++);
      producer->poll(0);
    }
    if (producer->flush(kPatienceMs) != RdKafka::ERR_NO_ERROR) broken("records were not acknowledged in time");
    ++load_.ended_producers;
  }

 private:
  void send(RdKafka::Producer& producer, std::int64_t sequence) {
    const auto partition = static_cast<std::int32_t>(sequence % load_.partitions);
    std::string value = std::to_string(number_) + ":" + std::to_string(sequence);
    load_.history.send(partition, value);
    const auto error = producer.produce(load_.topic, partition, RdKafka::Producer::RK_MSG_COPY, value.data(),
                                        value.size(), key_.data(), key_.size(), 0, nullptr);
    if (error != RdKafka::ERR_NO_ERROR) broken(RdKafka::err2str(error));
  }

  void dr_cb(RdKafka::Message& message) override {
    if (message.err() != RdKafka::ERR_NO_ERROR) return broken(message.errstr());
    const std::string value(static_cast<const char*>(message.payload()), message.len());
    load_.history.acknowledged(message.partition(), value, message.offset());
    ++load_.acknowledged;
  }

  const int number_;
  const std::string key_ = std::string(kKeyBytes, 'k');
};

// The members count as one reader.  Producers begin when both have their share, so no rebalance is expected later.
class Member final : Client {
 public:
  Member(Load& load, int number) : Client(load, "member-" + std::to_string(number)) {}

  void run() {
    // More frequent commits pile up during a pause on a busy machine, and heartbeats wait behind them.
    const auto conf = configuration({{"group.id", load_.topic},
                                     {"auto.offset.reset", "earliest"},
                                     {"auto.commit.interval.ms", "1000"},
                                     {"heartbeat.interval.ms", "300"},
                                     {"fetch.error.backoff.ms", "20"}});
    std::string error;
    const std::unique_ptr<RdKafka::KafkaConsumer> consumer(RdKafka::KafkaConsumer::create(conf.get(), error));
    if (!consumer) throw std::runtime_error(error);
    consumer->subscribe({load_.topic});
    while (load_.ended_producers < kClients || load_.read < load_.acknowledged) {
      if (!has_share_) note_assignment(*consumer);
      const std::unique_ptr<RdKafka::Message> message(consumer->consume(100));
      if (message->err() != RdKafka::ERR_NO_ERROR) continue;
      const std::string value(static_cast<const char*>(message->payload()), message->len());
      load_.history.polled(0, message->partition(), value, message->offset());
      ++load_.read;
    }
    consumer->close();
  }

 private:
  void note_assignment(RdKafka::KafkaConsumer& consumer) {
    std::vector<RdKafka::TopicPartition*> assigned;
    consumer.assignment(assigned);
    has_share_ = static_cast<int>(assigned.size()) == load_.partitions / kClients;
    if (has_share_) ++load_.assigned_members;
    RdKafka::TopicPartition::destroy(assigned);
  }

  bool has_share_ = false;
};

void run(const std::vector<std::string>& arguments) {
  Load load{History(arguments[0]), arguments[1], std::stoi(arguments[2])};
  for (std::size_t i = 3; i < arguments.size(); ++i) {
    const std::size_t equals = arguments[i].find('=');
    load.settings[arguments[i].substr(0, equals)] = arguments[i].substr(equals + 1);
  }
  std::vector<std::jthread> threads;
  for (int number = 0; number < kClients; ++number) {
    threads.emplace_back([&load, number] { Member(load, number).run(); });
    threads.emplace_back([&load, number] { Producer(load, number).run(); });
  }
}

}  // namespace
}  // namespace muir::compat

int main(int argc, char** argv) {
  if (argc < 5) return std::fprintf(stderr, "usage: upgrade_load HISTORY TOPIC PARTITIONS KEY=VALUE...\n"), 2;
  std::signal(SIGTERM, [](int) { muir::compat::stopping = true; });
  muir::compat::run({argv + 1, argv + argc});
}
