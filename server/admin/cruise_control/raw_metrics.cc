#include "server/admin/cruise_control/raw_metrics.h"

#include <algorithm>
#include <ratio>

#include "wire/codec/writer.h"

namespace muir::server::cruise_control {
namespace {

// Cruise Control's numbers for the types of metrics.
constexpr int kPartitionSize = 4;
constexpr int kCpuShare = 5;
constexpr int kReplicationBytesIn = 6;
constexpr int kReplicationBytesOut = 7;
constexpr int kIdleShare = 19;
constexpr int kRequestQueueSize = 20;
constexpr int kResponseQueueSize = 21;
constexpr int kFlushRate = 40;

struct TrafficTypes {
  TopicEvent event;
  int of_broker;
  int of_topic;
};
constexpr TrafficTypes kTraffic[] = {{TopicEvent::bytes_in, 0, 2},
                                     {TopicEvent::bytes_out, 1, 3},
                                     {TopicEvent::produces, 8, 13},
                                     {TopicEvent::fetches, 9, 14},
                                     {TopicEvent::messages_in, 10, 15}};

struct TimeTypes {
  int max, mean, median, p999;
};
constexpr TimeTypes kFlushTimes{41, 42, 61, 62};

struct RequestTypes {
  int rate;
  TimeTypes queue, total, local;
};
// In the order of LoadSample::requests.
constexpr RequestTypes kRequests[] = {{16, {22, 23, 43, 44}, {28, 29, 49, 50}, {34, 35, 55, 56}},
                                      {17, {24, 25, 45, 46}, {30, 31, 51, 52}, {36, 37, 57, 58}},
                                      {18, {26, 27, 47, 48}, {32, 33, 53, 54}, {38, 39, 59, 60}}};

Histogram gain(const Histogram& before, Histogram now) {
  now -= before;
  return now;
}

// Collects the metrics of one interval.
class Report {
 public:
  Report(const LoadSample& before, const LoadSample& now)
      : before_(before), now_(now), elapsed_(std::max(now.time - before.time, Instant::duration(1))) {}

  // Cruise Control discards a broker that lacks one of these, so they are also reported when they are zero.
  void add_broker() {
    for (const TrafficTypes& types : kTraffic)
      add(types.of_broker, rate(before_.all_topics[types.event], now_.all_topics[types.event]));
    add(kReplicationBytesIn, rate(Event::replication_bytes_in));
    add(kReplicationBytesOut, rate(Event::replication_bytes_out));
    add(kCpuShare, std::min(1.0, (now_.process_cpu - before_.process_cpu) / elapsed_ / now_.cpu_limit));
    add(kIdleShare, std::max(0.0, 1 - (now_.shard_cpu - before_.shard_cpu) / elapsed_));
    // The seconds of waiting per second are the average number of waiting requests.
    add(kRequestQueueSize, rate(before_.queued_microseconds, now_.queued_microseconds) / std::micro::den);
    add(kResponseQueueSize, static_cast<double>(now_.unsent_responses));
    add(kFlushRate, rate(before_.flushes.count(), now_.flushes.count()));
    add_times(kFlushTimes, gain(before_.flushes, now_.flushes));
    for (std::size_t i = 0; i < now_.requests.size(); ++i)
      add_requests(kRequests[i], before_.requests[i], now_.requests[i]);
  }

  // As in Kafka, a topic has a rate once it has had such traffic.
  void add_topic(const Uuid& id, const LoadSample::Topic& topic) {
    const auto earlier = before_.topics.find(id);
    const TopicMetrics before = earlier == before_.topics.end() ? TopicMetrics{} : earlier->second.counts;
    for (const TrafficTypes& types : kTraffic) {
      if (const std::uint64_t count = topic.counts[types.event]; count > 0)
        metrics_.push_back({types.of_topic, rate(before[types.event], count), topic.name});
    }
    for (const LoadSample::Replica& replica : topic.replicas) {
      if (replica.size_bytes)
        metrics_.push_back({kPartitionSize, static_cast<double>(*replica.size_bytes), topic.name, replica.partition});
    }
  }

  std::vector<RawMetric> take() { return std::move(metrics_); }

 private:
  void add(int type, double value) { metrics_.push_back({type, value}); }

  // The counters of a topic are removed while it is deleted.
  double rate(std::uint64_t before, std::uint64_t now) const {
    return now < before ? 0 : static_cast<double>(now - before) / elapsed_.count();
  }
  double rate(Event event) const { return rate(before_.events[event], now_.events[event]); }

  void add_times(const TimeTypes& types, const Histogram& times) {
    const auto ms = [](std::uint64_t microseconds) { return static_cast<double>(microseconds) / 1000; };
    add(types.max, ms(times.quantile(1)));
    add(types.mean, times.count() == 0 ? 0 : ms(times.sum()) / static_cast<double>(times.count()));
    add(types.median, ms(times.quantile(0.5)));
    add(types.p999, ms(times.quantile(0.999)));
  }

  void add_requests(const RequestTypes& types, const RequestMetrics& before, const RequestMetrics& now) {
    using enum RequestMeasure;
    add(types.rate, rate(before.measures[local].count(), now.measures[local].count()));
    add_times(types.queue, gain(before.measures[request_queue], now.measures[request_queue]));
    add_times(types.total, gain(before.measures[total], now.measures[total]));
    add_times(types.local, gain(before.measures[local], now.measures[local]));
  }

  const LoadSample& before_;
  const LoadSample& now_;
  const std::chrono::duration<double> elapsed_;
  std::vector<RawMetric> metrics_;
};

}  // namespace

std::vector<RawMetric> metrics_between(const LoadSample& before, const LoadSample& now) {
  Report report(before, now);
  report.add_broker();
  for (const auto& [id, topic] : now.topics)
    if (!topic.replicas.empty()) report.add_topic(id, topic);
  return report.take();
}

MetricRecord record_of(const RawMetric& metric, NodeId broker, std::int64_t wall_ms) {
  enum MetricClass : std::int8_t { of_broker, of_topic, of_partition };
  constexpr std::int8_t kRecordVersion = 0;
  MetricClass metric_class = metric.topic.empty() ? of_broker : of_topic;
  if (metric.partition) metric_class = of_partition;
  std::string topic(metric.topic);
  std::ranges::replace(topic, '.', '_');
  wire::Writer out;
  out.write_int8(metric_class);
  out.write_int8(kRecordVersion);
  out.write_int8(static_cast<std::int8_t>(metric.type));
  out.write_int64(wall_ms);
  out.write_int32(broker.value);
  if (metric_class != of_broker) out.write_bytes(as_bytes(topic), false);
  if (metric.partition) out.write_int32(metric.partition->value);
  out.write_float64(metric.value);
  return {metric_class == of_topic ? std::move(topic) : std::to_string(broker.value), out.take()};
}

}  // namespace muir::server::cruise_control
