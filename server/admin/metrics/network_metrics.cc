#include <algorithm>
#include <functional>
#include <limits>
#include <map>

#include <fmt/format.h>

#include "server/admin/metrics/writers.h"

namespace muir::server {
namespace {

// The connections of one listener on one shard, or those of the metadata quorum.  Kafka has a selector for each.
struct Channel {
  Labels labels;
  const ChannelMetrics& metrics;
  const ShardSample& shard;
};

// Writes the metrics of Kafka's selectors under one prefix.  They call what is sent a request, also on listeners.
class ChannelWriter {
 public:
  ChannelWriter(const Scrape& scrape, std::string_view prefix, std::vector<Channel> channels)
      : scrape_(scrape), prefix_(prefix), channels_(std::move(channels)) {}

  void write_connections() const {
    using enum ChannelEvent;
    meter("connection_creation", "Connections opened", opened);
    meter("connection_close", "Connections closed", closed);
    write("connection_count", "gauge", "Open connections.", [](const Channel& one) {
      const auto& events = one.metrics.events;
      return events[opened] + events[moved_in] - events[closed] - events[moved_out];
    });
    meter("successful_authentication", "Logins", logins);
    meter("failed_authentication", "Failed logins", failed_logins);
    meter("successful_reauthentication", "Renewed logins", renewed_logins);
    meter("failed_reauthentication", "Failed renewals of logins", failed_renewed_logins);
    write("successful_authentication_no_reauth_total", "counter", "SASL logins of clients that cannot renew them.",
          [](const Channel& one) { return one.metrics.events[logins_without_renewal]; });
  }

  void write_traffic() const {
    meter("incoming_byte", "Bytes received", [](const Channel& one) { return one.metrics.received_bytes.sum(); });
    meter("outgoing_byte", "Bytes sent", [](const Channel& one) { return one.metrics.sent_bytes.sum(); });
    meter("response", "Frames received", [](const Channel& one) { return one.metrics.received_bytes.count(); });
    meter("request", "Frames sent", [](const Channel& one) { return one.metrics.sent_bytes.count(); });
    meter("network_io", "Frames sent and received",
          [](const Channel& one) { return one.metrics.sent_bytes.count() + one.metrics.received_bytes.count(); });
  }

  // The JMX exporter's rules make counters of the maxima of the quorum.
  void write_distributions(bool maxima_are_counters) const {
    const auto write_both = [&](std::string_view name, std::string_view what, Histogram ChannelMetrics::* values,
                                double unit) {
      const auto recent = [&](const Channel& one) {
        return scrape_.recent.gain(key_of(name, one), one.metrics.*values);
      };
      write(fmt::format("{}_avg", name), "gauge", fmt::format("{}: the recent average.", what),
            [&](const Channel& one) { return average_of(recent(one)) / unit; });
      write(fmt::format("{}_max{}", name, maxima_are_counters ? "_total" : ""),
            maxima_are_counters ? "counter" : "gauge", fmt::format("{}: the recent maximum.", what),
            [&](const Channel& one) { return maximum_of(recent(one)) / unit; });
    };
    write_both("request_size", "Size of sent frames", &ChannelMetrics::sent_bytes, 1);
    write_both("reauthentication_latency", "Milliseconds to renew a login", &ChannelMetrics::login_renewal,
               kMicrosecondsPerMs);
  }

  void write_event_loop() const {
    constexpr double kNanosecondsPerSecond = 1e9;
    const auto turns = [](const Channel& one) {
      return static_cast<double>(one.shard.metrics.events[Event::loop_turns]);
    };
    const auto ns_per_turn = [&](const Channel& one) {
      return kNanosecondsPerSecond / std::max(rate_of("select", one, turns(one)), 1e-3);
    };
    meter("select", "Turns of the shard's event loop", turns);
    write("io_ratio", "gauge", "Recent fraction of time in which the shard works.",
          [](const Channel& one) { return 1 - one.shard.idle_ratio; });
    write("io_wait_ratio", "gauge", "Recent fraction of time in which the shard is idle.",
          [](const Channel& one) { return one.shard.idle_ratio; });
    write("io_time_ns_avg", "gauge", "Recent working time of the shard per turn.",
          [&](const Channel& one) { return (1 - one.shard.idle_ratio) * ns_per_turn(one); });
    write("io_wait_time_ns_avg", "gauge", "Recent idle time of the shard per turn.",
          [&](const Channel& one) { return one.shard.idle_ratio * ns_per_turn(one); });
    write("io_time_ns_total", "counter", "Working time of the shard.",
          [](const Channel& one) { return one.shard.cpu_time.count(); });
    write("io_wait_time_ns_total", "counter", "Idle time of the shard.",
          [&](const Channel& one) { return (scrape_.sample.uptime - one.shard.cpu_time).count(); });
  }

  void write_all(bool maxima_are_counters) const {
    write_connections();
    write_traffic();
    write_distributions(maxima_are_counters);
    write_event_loop();
  }

 private:
  using Value = std::function<double(const Channel&)>;

  std::string key_of(std::string_view name, const Channel& channel) const {
    return fmt::format("{}{}{}", prefix_, name, channel.labels.text());
  }
  double rate_of(std::string_view name, const Channel& channel, double total) const {
    return scrape_.recent.rate(key_of(name, channel), total);
  }

  void write(std::string_view name, std::string_view type, std::string_view help, const Value& value) const {
    auto& family = scrape_.out.family(fmt::format("{}{}", prefix_, name), type, help);
    for (const Channel& channel : channels_) family.add(channel.labels, value(channel));
  }

  void meter(std::string_view name, std::string_view what, const Value& total) const {
    write(fmt::format("{}_total", name), "counter", fmt::format("{}.", what), total);
    write(fmt::format("{}_rate", name), "gauge", fmt::format("{}, recently per second.", what),
          [&](const Channel& one) { return rate_of(name, one, total(one)); });
  }
  void meter(std::string_view name, std::string_view what, ChannelEvent event) const {
    meter(name, what, [event](const Channel& one) { return one.metrics.events[event]; });
  }

  const Scrape& scrape_;
  const std::string_view prefix_;
  const std::vector<Channel> channels_;
};

void write_listeners(const Scrape& scrape) {
  std::vector<std::reference_wrapper<const ShardSample>> shards(scrape.sample.shards.begin(),
                                                                scrape.sample.shards.end());
  if (scrape.sample.listener_shard) shards.emplace_back(*scrape.sample.listener_shard);
  auto& software = scrape.out.gauge("kafka_server_socket_server_metrics_connections_software",
                                    "Open connections by the name and version of the client's software.");
  auto& expired = scrape.out.gauge("kafka_server_socket_server_metrics_expired_connections_killed_count",
                                   "Connections that were closed because their login had expired.");
  std::vector<Channel> channels;
  std::map<std::string, std::uint64_t> blocked_ns;
  std::uint64_t all_expired = 0;
  for (std::size_t i = 0; i < shards.size(); ++i) {
    const Labels processor{{"networkProcessor", fmt::to_string(i)}};
    const ShardSample& shard = shards[i];
    for (const auto& [listener, metrics] : shard.metrics.listeners) {
      channels.push_back({processor.with("listener", listener), metrics, shard});
      blocked_ns[listener] += metrics.events[ChannelEvent::blocked_ns];
      expired.add(channels.back().labels, metrics.events[ChannelEvent::expired_logins]);
      all_expired += metrics.events[ChannelEvent::expired_logins];
    }
    for (const auto& [kind, count] : shard.software) {
      const auto& [listener, name, version] = kind;
      software.add(
          processor.with("listener", listener).with("clientSoftwareName", name).with("clientSoftwareVersion", version),
          count);
    }
  }
  ChannelWriter(scrape, "kafka_server_socket_server_metrics_", std::move(channels)).write_all(false);
  scrape.out.gauge("kafka_network_socketserver_expiredconnectionskilledcount",
                   "Connections that were closed because their login had expired.", all_expired);
  auto& blocked = scrape.out.counter("kafka_network_acceptor_acceptorblockedpercent_count_total",
                                     "Nanoseconds in which a listener waited for a connection quota.");
  for (const auto& [listener, time] : blocked_ns) blocked.add({{"listener", listener}}, time);
}

void write_queues(const Scrape& scrape) {
  const Sample& sample = scrape.sample;
  Exposition& out = scrape.out;
  // A shard is sampled when it has served its queue.  The seconds of waiting per second are the queue's average length.
  std::chrono::microseconds waited{};
  for (const auto& [kind, requests] : sample.total.requests)
    waited += std::chrono::microseconds(requests.measures[RequestMeasure::request_queue].sum());
  out.gauge("kafka_network_requestchannel_requestqueuesize",
            "Recent average of the requests that wait for their shard.",
            scrape.recent.rate("request queue", std::chrono::duration<double>(waited).count()));
  auto& unsent = out.gauge("kafka_network_requestchannel_responsequeuesize", "Responses that are ready and not sent.");
  unsent.add({}, sample.total.levels[Level::unsent_responses]);
  std::int64_t used = sample.listener_shard ? sample.listener_shard->request_bytes : 0;
  for (std::size_t i = 0; i < sample.shards.size(); ++i) {
    unsent.add({{"processor", fmt::to_string(i)}}, sample.shards[i].metrics.levels[Level::unsent_responses]);
    used += sample.shards[i].request_bytes;
  }
  const std::int64_t limit =
      sample.request_bytes_max > 0 ? sample.request_bytes_max : std::numeric_limits<std::int64_t>::max();
  out.gauge("kafka_network_socketserver_memorypoolused", "Bytes of the requests in progress.", used);
  out.gauge("kafka_network_socketserver_memorypoolavailable", "What is left of queued.max.request.bytes.",
            limit - used);
}

void write_handler_pool(const Scrape& scrape, std::string_view role, double idle_ratio,
                        std::chrono::nanoseconds cpu_time) {
  const std::string name = fmt::format("kafka_server_kafkarequesthandlerpool_{}requesthandleravgidle", role);
  const std::string_view whose = role == "controller" ? "the controller's shard" : "the average shard";
  scrape.out.gauge(name + "_percent", fmt::format("Recent fraction of time in which {} is idle, from 0 to 1.", whose),
                   idle_ratio);
  scrape.out.counter(name + "percent_count_total", fmt::format("Nanoseconds in which {} was idle.", whose),
                     (scrape.sample.uptime - cpu_time).count());
}

void write_shards(const Scrape& scrape) {
  const Sample& sample = scrape.sample;
  auto& idle = scrape.out.gauge("kafka_network_processor_idle_percent",
                                "Recent fraction of time in which a shard is idle, from 0 to 1.");
  auto& cpu = scrape.out.counter("muir_shard_cpu_seconds_total", "Processor time of a shard's thread.");
  auto& memory = scrape.out.gauge("muir_shard_request_memory_bytes", "Bytes of the requests in progress on a shard.");
  double idle_ratio = 0;
  std::chrono::nanoseconds cpu_time{};
  for (std::size_t i = 0; i < sample.shards.size(); ++i) {
    const ShardSample& shard = sample.shards[i];
    idle.add({{"networkProcessor", fmt::to_string(i)}}, shard.idle_ratio);
    cpu.add({{"shard", fmt::to_string(i)}}, seconds_of(shard.cpu_time));
    memory.add({{"shard", fmt::to_string(i)}}, shard.request_bytes);
    idle_ratio += shard.idle_ratio / static_cast<double>(sample.shards.size());
    cpu_time += shard.cpu_time / std::ssize(sample.shards);
  }
  scrape.out.gauge("kafka_network_socketserver_networkprocessoravgidle_percent",
                   "Recent fraction of time in which the average shard is idle, from 0 to 1.", idle_ratio);
  write_handler_pool(scrape, "", idle_ratio, cpu_time);
  if (sample.broker) write_handler_pool(scrape, "broker", idle_ratio, cpu_time);
  if (sample.listener_shard) cpu.add({{"shard", "listeners"}}, seconds_of(sample.listener_shard->cpu_time));
  if (!sample.controller_shard) return;
  cpu.add({{"shard", "controller"}}, seconds_of(sample.controller_shard->cpu_time));
  if (sample.is_controller)
    write_handler_pool(scrape, "controller", sample.controller_shard->idle_ratio, sample.controller_shard->cpu_time);
}

void write_crossings(const Scrape& scrape) {
  auto& messages = scrape.out.counter("muir_shard_messages_total", "Messages that a shard has sent to other shards.");
  auto& wakeups = scrape.out.counter("muir_shard_wakeups_total", "Times that a shard has woken another one.");
  auto& moves = scrape.out.counter("muir_shard_connection_moves_total", "Connections that have moved to a shard.");
  const auto add = [&](const std::string& name, const ShardMetrics& metrics) {
    messages.add({{"shard", name}}, metrics.events[Event::messages_sent]);
    wakeups.add({{"shard", name}}, metrics.events[Event::wakeups_sent]);
    std::uint64_t moved_in = 0;
    for (const auto& [listener, channel] : metrics.listeners) moved_in += channel.events[ChannelEvent::moved_in];
    moves.add({{"shard", name}}, moved_in);
  };
  const Sample& sample = scrape.sample;
  for (std::size_t i = 0; i < sample.shards.size(); ++i) add(fmt::to_string(i), sample.shards[i].metrics);
  if (sample.listener_shard) add("listeners", sample.listener_shard->metrics);
  if (sample.controller_shard) add("controller", sample.controller_shard->metrics);
}

}  // namespace

void write_network_metrics(const Scrape& scrape) {
  write_listeners(scrape);
  write_queues(scrape);
  write_shards(scrape);
  write_crossings(scrape);
  if (const auto& shard = scrape.sample.controller_shard)
    ChannelWriter(scrape, "kafka_server_raftchannelmetrics_", {{{}, shard->metrics.outgoing, *shard}}).write_all(true);
}

}  // namespace muir::server
