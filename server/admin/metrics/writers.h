#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/admin/metrics/sample.h"
#include "server/config/broker_config.h"
#include "server/runtime/metrics/exposition.h"
#include "server/runtime/metrics/recent_values.h"

// The functions that give the values of a Sample their names.  Names that begin with kafka_ are those that the JMX
// exporter gives Apache Kafka's metrics, or those of kafka_exporter.  docs/reference/metrics.md is made from the help
// texts.
namespace muir::server {

class ListenerLinkStatuses;

inline constexpr double kMicrosecondsPerMs = 1000;
inline constexpr std::string_view kNoThreads = "Always 0: a failure of such a task ends the process.";

inline double seconds_of(std::chrono::nanoseconds time) { return std::chrono::duration<double>(time).count(); }

// The pair of names that stands for one of Kafka's histograms: recent quantiles, and NAME_count_total.
class Summary {
 public:
  // Values are divided by `unit`.
  Summary(Exposition& out, RecentValues& recent, const std::string& name, std::string_view help, double unit);

  void add(const Labels& labels, const Histogram& values);
  void add_zeros(const Labels& labels, std::uint64_t count);

 private:
  void add(const Labels& labels, const Histogram& recent_values, std::uint64_t count);

  RecentValues& recent_;
  const std::string name_;
  const double unit_;
  Exposition::Family& quantiles_;
  Exposition::Family& count_;
};

// The smallest unit that has series of its own: muir.admin.metrics.partitions.enable.
enum class SeriesDetail : std::uint8_t { topics, partitions };
SeriesDetail series_detail_of(const BrokerConfig& config);

struct Scrape {
  void summary(const std::string& name, std::string_view help, Measure measure,
               double unit = kMicrosecondsPerMs) const {
    Summary(out, recent, name, help, unit).add({}, sample.total.measures[measure]);
  }
  void counter(std::string_view name, std::string_view help, Event event) const {
    out.counter(name, help, sample.total.events[event]);
  }
  void gauge(std::string_view name, std::string_view help, Level level) const {
    out.gauge(name, help, sample.total.levels[level]);
  }

  const Sample& sample;
  RecentValues& recent;
  Exposition& out;
  SeriesDetail detail;
};

// As in Kafka, these are NaN if there are no values.
double average_of(const Histogram& values);
double maximum_of(const Histogram& values);

// Returns whether any of the wanted names is made from sample_broker(), or from sample_coordinators().
bool needs_broker_sample(const Exposition& out);
bool needs_coordinator_sample(const Exposition& out);

void write_process_metrics(Exposition& out, const BrokerConfig* node);  // Null in a proxy.
void write_request_metrics(const Scrape& scrape);
void write_network_metrics(const Scrape& scrape);
void write_metadata_metrics(const Scrape& scrape);
void write_controller_metrics(const Scrape& scrape);
void write_proxy_link_metrics(Exposition& out, const ListenerLinkStatuses& links, Instant now);
void write_upstream_metrics(const Scrape& scrape);
void write_coordinator_metrics(const Scrape& scrape);
void write_heap_metrics(const Scrape& scrape);
void write_follower_metrics(const Scrape& scrape, const std::string& inter_broker_listener);
void write_broker_metrics(const Scrape& scrape);
void write_cluster_metrics(const Scrape& scrape);

// The parts that tenants get too.  They write nothing but what they are given.  `total` may be null.
using TopicTraffic = std::vector<std::pair<std::string_view, const TopicMetrics*>>;
void write_topic_traffic(Exposition& out, const TopicTraffic& topics, const TopicMetrics* total);
void write_partition_metrics(Exposition& out, const std::vector<PartitionSample>& partitions, bool with_sizes = true);
void write_offset_metrics(Exposition& out, BrokerSample broker, SeriesDetail detail);

}  // namespace muir::server
