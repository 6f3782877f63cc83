#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "server/admin/metrics/writers.h"
#include "server/request/old_clients.h"

namespace muir::server {
namespace {

using Partitions = std::vector<PartitionSample>;

bool is_under_replicated(const PartitionSample& one) { return one.is_leader && one.in_sync < one.replicas; }
bool is_under_min_isr(const PartitionSample& one) { return one.is_leader && one.in_sync < one.in_sync_min; }
bool is_at_min_isr(const PartitionSample& one) { return one.is_leader && one.in_sync == one.in_sync_min; }

std::string topic_metric_name(std::string_view middle) {
  return fmt::format("kafka_server_brokertopicmetrics_{}_total", middle);
}

void write_topics(const Scrape& scrape) {
  const Sample& sample = scrape.sample;
  TopicTraffic traffic;
  for (const auto& [topic_id, counts] : sample.total.topics) {
    if (const TopicImage* const topic = sample.image->topics.find(topic_id))
      traffic.emplace_back(topic->name.name, &counts);
  }
  write_topic_traffic(scrape.out, traffic, &sample.total.all_topics);
  const auto name = topic_metric_name;
  scrape.counter(name("replicationbytesin"), "Bytes copied from leaders.", Event::replication_bytes_in);
  scrape.counter(name("replicationbytesout"), "Bytes sent to followers.", Event::replication_bytes_out);
  scrape.counter(name("reassignmentbytesin"), "Bytes copied for a reassignment.", Event::reassignment_bytes_in);
  scrape.counter(name("reassignmentbytesout"), "Bytes sent for a reassignment.", Event::reassignment_bytes_out);
  scrape.counter(name("invalidmagicnumberrecords"), "Appends refused for their format.",
                 Event::batches_with_invalid_magic);
  scrape.counter(name("invalidmessagecrcrecords"), "Appends refused as corrupt.", Event::batches_with_invalid_crc);
  scrape.counter(name("invalidoffsetorsequencerecords"), "Appends refused for inconsistent batches.",
                 Event::batches_with_invalid_offsets);
  scrape.counter(name("nokeycompactedtopicrecords"), "Records without a key that compacted topics refused.",
                 Event::records_without_key);
  scrape.out.counter(name("fetchmessageconversions"), "Records converted for old consumers.",
                     OldClients::of_process().converted_fetched_records.load());
  scrape.out.counter(name("producemessageconversions"), "Records of old producers that were converted.",
                     OldClients::of_process().converted_produced_records.load());
}

void write_replicas(const Scrape& scrape) {
  const BrokerSample& broker = *scrape.sample.broker;
  const auto name = [](std::string_view end) { return fmt::format("kafka_server_replicamanager_{}", end); };
  const auto sum = [&](std::string_view end, std::string_view help,
                       const std::function<std::size_t(const PartitionSample&)>& value) {
    std::size_t total = 0;
    for (const PartitionSample& one : broker.partitions) total += value(one);
    scrape.out.gauge(name(end), help, total);
  };
  sum("partitioncount", "Replicas on this broker.", [](const auto&) { return 1; });
  sum("leadercount", "Partitions that this broker leads.", &PartitionSample::is_leader);
  sum("underreplicatedpartitions", "Partitions led here with a replica that is not in sync.", is_under_replicated);
  sum("underminisrpartitioncount", "Partitions led here with fewer than min.insync.replicas in sync.",
      is_under_min_isr);
  sum("atminisrpartitioncount", "Partitions led here with just min.insync.replicas in sync.", is_at_min_isr);
  sum("reassigningpartitions", "Partitions led here that are being reassigned.",
      [](const auto& one) { return one.is_leader && one.is_reassigning; });
  sum("partitionswithlatetransactionscount",
      "Partitions led here with a transaction that is 5 minutes past transaction.max.timeout.ms.",
      [](const auto& one) { return one.is_leader && one.has_late_transaction; });
  sum("produceridcount", "Producer ids that the replicas remember.", &PartitionSample::producers);
  scrape.out.gauge(name("offlinereplicacount"), "Replicas whose log or log directory has failed.",
                   broker.offline_replicas);
  scrape.counter(name("isrexpands_total"), "Followers that this broker has added to an ISR.", Event::isr_expands);
  scrape.counter(name("isrshrinks_total"), "Times that this broker has shrunk an ISR.", Event::isr_shrinks);
  scrape.counter(name("failedisrupdates_total"), "Changes of an ISR that the controller has refused.",
                 Event::failed_isr_updates);
  scrape.gauge("kafka_server_assignmentsmanager_queuedreplicatodirassignments",
               "Replicas whose log directory is not reported to the controller yet.", Level::queued_dir_assignments);
}

void write_topic_sizes(Exposition& out, const Partitions& partitions) {
  std::map<std::string_view, std::uint64_t> sizes;
  for (const PartitionSample& one : partitions) sizes[one.topic] += one.size_bytes;
  auto& family = out.gauge("muir_topic_size_bytes", "Bytes of the replicas that this broker has of a topic.");
  for (const auto& [topic, bytes] : sizes) family.add({{"topic", topic}}, bytes);
}

void write_moves(const Scrape& scrape) {
  std::int64_t lag_max = 0;
  for (const PartitionSample& one : scrape.sample.broker->partitions) lag_max = std::max(lag_max, one.move_lag);
  const auto gauge = [&](std::string_view end, std::string_view help, auto value) {
    scrape.out.gauge(fmt::format("kafka_server_replicaalterlogdirsmanager_{}", end), help)
        .add({{"clientId", "ReplicaAlterLogDirs"}}, value);
  };
  gauge("maxlag", "The most records that a move between log directories has left to copy.", lag_max);
  gauge("minfetchrate", "Steps of all moves between log directories, recently per second.",
        scrape.recent.rate("move steps", static_cast<double>(scrape.sample.total.events[Event::move_steps])));
  gauge("failedpartitionscount", "Always 0: a move that fails is cancelled or repeated.", 0);
  gauge("deadthreadcount", kNoThreads, 0);
}

void write_directories(const Scrape& scrape) {
  const std::vector<BrokerSample::Dir>& dirs = scrape.sample.broker->dirs;
  Exposition& out = scrape.out;
  auto& offline = out.gauge("kafka_log_logmanager_logdirectoryoffline", "1 if a log directory has failed.");
  auto& cordoned = out.gauge("kafka_log_logmanager_logdirectorycordoned", "1 if a log directory is cordoned.");
  auto& uncleanable =
      out.gauge("kafka_log_logcleanermanager_uncleanable_partitions_count", "Logs that the cleaner has given up.");
  auto& uncleanable_bytes =
      out.gauge("kafka_log_logcleanermanager_uncleanable_bytes", "Bytes that were left to clean in those logs.");
  for (const BrokerSample::Dir& dir : dirs) {
    const Labels labels{{"logDirectory", '"' + dir.path + '"'}};  // With the quotes of JMX.
    std::uint64_t logs = 0, bytes = 0;
    for (const auto& [topic_id, given_up] : scrape.sample.shards.front().metrics.uncleanable) {
      for (const ShardMetrics::Uncleanable& log : given_up) {
        if (log.dir != dir.path) continue;
        ++logs;
        bytes += log.bytes;
      }
    }
    offline.add(labels, !dir.is_online);
    cordoned.add(labels, dir.is_cordoned);
    uncleanable.add(labels, logs);
    uncleanable_bytes.add(labels, bytes);
  }
  out.gauge("kafka_log_logmanager_offlinelogdirectorycount", "Failed log directories.",
            std::ranges::count(dirs, false, &BrokerSample::Dir::is_online));
  out.gauge("kafka_log_logmanager_cordonedlogdirectorycount", "Cordoned log directories.",
            std::ranges::count(dirs, true, &BrokerSample::Dir::is_cordoned));
  scrape.summary("kafka_log_logflushstats_logflushrateandtimems", "Time to sync a log.", Measure::log_flush);
}

void write_cleaner(const Scrape& scrape) {
  const Sample& sample = scrape.sample;
  scrape.gauge("kafka_log_logcleaner_cleaner_recopy_percent",
               "Bytes that the last cleaning wrote, in percent of those that it read.", Level::cleaner_recopy_percent);
  scrape.gauge("kafka_log_logcleaner_max_buffer_utilization_percent",
               "How much of its map of keys the last cleaning used.", Level::cleaner_buffer_percent);
  scrape.gauge("kafka_log_logcleaner_max_clean_time_secs", "Duration of the last cleaning.",
               Level::cleaner_round_seconds);
  scrape.gauge("kafka_log_logcleaner_max_compaction_delay_secs", "The most that a log is past max.compaction.lag.ms.",
               Level::cleaner_delay_seconds);
  scrape.gauge("kafka_log_logcleanermanager_max_dirty_percent",
               "The dirty part of the log that the cleaner chose last.", Level::cleaner_dirty_percent);
  const std::int64_t ran_at_ms = sample.total.levels[Level::cleaner_ran_at_ms];
  scrape.out.gauge("kafka_log_logcleanermanager_time_since_last_run_ms", "Time since the cleaner last looked for work.",
                   ran_at_ms > 0 ? sample.wall_ms - ran_at_ms
                                 : std::chrono::floor<std::chrono::milliseconds>(sample.uptime).count());
  scrape.out.gauge("kafka_log_logcleaner_deadthreadcount", kNoThreads, 0);
  scrape.counter("kafka_utils_throttler_cleaner_io_count_total", "Bytes that the cleaner has read and written.",
                 Event::cleaner_bytes);
}

void write_waits(const Scrape& scrape) {
  constexpr std::pair<std::string_view, Level> kOperations[] = {{"Produce", Level::waiting_produces},
                                                                {"Fetch", Level::waiting_fetches},
                                                                {"ShareFetch", Level::waiting_share_fetches},
                                                                {"DeleteRecords", Level::waiting_deletions}};
  const ShardMetrics& total = scrape.sample.total;
  for (const std::string_view end : {"numdelayedoperations", "purgatorysize"}) {
    auto& waiting =
        scrape.out.gauge(fmt::format("kafka_server_delayedoperationpurgatory_{}", end),
                         "Fetches that wait for records, and writes to a partition that wait for replicas.");
    for (const auto& [operation, level] : kOperations)
      waiting.add({{"delayedOperation", operation}}, total.levels[level]);
  }
  scrape.counter("kafka_server_delayedproducemetrics_expires_total", "Appends whose replicas did not follow in time.",
                 Event::expired_produces);
  auto& expired = scrape.out.counter("kafka_server_delayedfetchmetrics_expires_total",
                                     "Fetches that waited as long as they allowed.");
  expired.add({{"fetcherType", "consumer"}}, total.events[Event::expired_consumer_fetches]);
  expired.add({{"fetcherType", "follower"}}, total.events[Event::expired_follower_fetches]);
  scrape.summary("kafka_server_addpartitionstotxnmanager_verificationtimems",
                 "Time to ask the coordinator about a transactional write.", Measure::verification);
  scrape.counter("kafka_server_addpartitionstotxnmanager_verificationfailurerate_count_total",
                 "Transactional writes that the coordinator did not confirm.", Event::failed_verifications);
}

void write_sessions(const Scrape& scrape) {
  const Sample& sample = scrape.sample;
  Exposition& out = scrape.out;
  std::uint64_t sessions = 0, partitions = 0, evictions = 0;
  for (const ShardSample& shard : sample.shards) {
    sessions += shard.fetch_sessions;
    partitions += shard.fetch_session_partitions;
    evictions += shard.fetch_session_evictions;
  }
  out.gauge("kafka_server_fetchsessioncache_numincrementalfetchsessions", "Fetch sessions.", sessions);
  out.gauge("kafka_server_fetchsessioncache_numincrementalfetchpartitionscached", "Partitions in fetch sessions.",
            partitions);
  out.counter("kafka_server_fetchsessioncache_incrementalfetchsessionevictions_total", "Evicted fetch sessions.",
              evictions);
  out.gauge("kafka_server_sharesessioncache_sharesessionscount", "Share sessions.", sample.broker->share_sessions);
  out.gauge("kafka_server_sharesessioncache_sharepartitionscount", "Partitions in share sessions.",
            sample.broker->share_session_partitions);
  scrape.counter("kafka_server_sharesessioncache_sharesessionevictions_total", "Evicted share sessions.",
                 Event::share_sessions_evicted);
  scrape.summary("kafka_server_sharegroupmetrics_partitionloadtimems", "Time to load the state of a share partition.",
                 Measure::share_partition_load);
  auto& acknowledged = out.counter("kafka_server_sharegroupmetrics_recordacknowledgements_total",
                                   "Records that share groups have acknowledged.");
  acknowledged.add({{"ackType", "Accept"}}, sample.total.events[Event::records_accepted]);
  acknowledged.add({{"ackType", "Release"}}, sample.total.events[Event::records_released]);
  acknowledged.add({{"ackType", "Reject"}}, sample.total.events[Event::records_rejected]);
  acknowledged.add({{"ackType", "Renew"}}, sample.total.events[Event::records_renewed]);
}

}  // namespace

void write_topic_traffic(Exposition& out, const TopicTraffic& topics, const TopicMetrics* total) {
  using enum TopicEvent;
  const auto by_topic = [&](std::string_view middle, std::string_view help, TopicEvent event) {
    auto& family = out.counter(topic_metric_name(middle), help);
    if (total != nullptr) family.add({}, (*total)[event]);
    for (const auto& [topic, counts] : topics) {
      if ((*counts)[event] > 0) family.add({{"topic", topic}}, (*counts)[event]);
    }
  };
  by_topic("bytesin", "Bytes appended as the leader.", bytes_in);
  by_topic("bytesout", "Bytes of records sent to consumers.", bytes_out);
  by_topic("bytesrejected", "Bytes of batches above max.message.bytes.", bytes_rejected);
  by_topic("messagesin", "Records appended as the leader.", messages_in);
  by_topic("totalproducerequests", "Attempts to append to a partition.", produces);
  by_topic("failedproducerequests", "Attempts to append that failed unexpectedly.", failed_produces);
  by_topic("totalfetchrequests", "Reads of a partition. One that has no records for the reader is not read.", fetches);
  by_topic("failedfetchrequests", "Reads that failed unexpectedly.", failed_fetches);
  by_topic("totalsharefetchrequests",
           "Partitions that requests of share groups have searched for records. Idle ones are left out.",
           share_fetches);
  by_topic("failedsharefetchrequests", "Partitions that failed in requests of share groups for records.",
           failed_share_fetches);
  by_topic("totalshareacknowledgementrequests", "Partitions in acknowledgements of share groups.", acknowledgements);
  by_topic("failedshareacknowledgementrequests", "Partitions whose acknowledgements were refused.",
           failed_acknowledgements);
  auto& violations =
      out.counter("muir_schema_violations_total", "Records that have failed the validation of their topic.");
  if (total != nullptr) violations.add({}, (*total)[schema_violations]);
  for (const auto& [topic, counts] : topics)
    if ((*counts)[schema_violations] > 0) violations.add({{"topic", topic}}, (*counts)[schema_violations]);
}

void write_partition_metrics(Exposition& out, const Partitions& partitions, bool with_sizes) {
  std::vector<Labels> labels;
  labels.reserve(partitions.size());
  for (const PartitionSample& one : partitions)
    labels.push_back({{"topic", one.topic}, {"partition", fmt::to_string(one.partition.value)}});
  const auto write = [&](std::string_view name, std::string_view help,
                         const std::function<double(const PartitionSample&)>& value) {
    auto& family = out.gauge(name, help);
    for (std::size_t i = 0; i < partitions.size(); ++i) family.add(labels[i], value(partitions[i]));
  };
  write("kafka_cluster_partition_underreplicated", "1 on the leader if a replica is not in sync.", is_under_replicated);
  write("kafka_cluster_partition_underminisr", "1 on the leader if fewer than min.insync.replicas are in sync.",
        is_under_min_isr);
  write("kafka_cluster_partition_atminisr", "1 on the leader if just min.insync.replicas are in sync.", is_at_min_isr);
  write("kafka_cluster_partition_insyncreplicascount", "Replicas in sync; 0 on followers.",
        [](const auto& one) { return one.is_leader ? one.in_sync : 0; });
  write("kafka_cluster_partition_replicascount", "Replicas; 0 on followers.",
        [](const auto& one) { return one.is_leader ? one.replicas : 0; });
  write("kafka_cluster_partition_laststableoffsetlag", "Records that open transactions hold back.",
        [](const auto& one) { return one.high_watermark - one.last_stable; });
  write("kafka_log_log_logstartoffset", "The first offset of a replica.",
        [](const auto& one) { return one.log_start.value; });
  write("kafka_log_log_logendoffset", "The next offset of a replica.",
        [](const auto& one) { return one.log_end.value; });
  if (!with_sizes) return;
  write("kafka_log_log_numlogsegments", "Segments of a replica.", [](const auto& one) { return one.segments; });
  write("kafka_log_log_size", "Bytes of a replica.", [](const auto& one) { return one.size_bytes; });
  write("kafka_log_log_retentionsizein_percent", "Size of a replica in percent of retention.bytes; 0 without a limit.",
        [](const auto& one) {
          return one.retention_bytes > 0 ? 100 * static_cast<std::int64_t>(one.size_bytes) / one.retention_bytes : 0;
        });
}

SeriesDetail series_detail_of(const BrokerConfig& config) {
  return config.value("muir.admin.metrics.partitions.enable") == "false" ? SeriesDetail::topics
                                                                         : SeriesDetail::partitions;
}

bool needs_broker_sample(const Exposition& out) {
  constexpr std::string_view kPrefixes[] = {
      "kafka_cluster_",          "kafka_log_", "kafka_topic_", "kafka_server_replica", "kafka_server_sharesession",
      "kafka_server_fetcherlag", "muir_topic_"};
  return std::ranges::any_of(kPrefixes, [&out](std::string_view prefix) { return out.wants(prefix); });
}

void write_broker_metrics(const Scrape& scrape) {
  write_topics(scrape);
  write_topic_sizes(scrape.out, scrape.sample.broker->partitions);
  if (scrape.detail == SeriesDetail::partitions) write_partition_metrics(scrape.out, scrape.sample.broker->partitions);
  write_replicas(scrape);
  write_moves(scrape);
  write_directories(scrape);
  write_cleaner(scrape);
  write_waits(scrape);
  write_sessions(scrape);
}

}  // namespace muir::server
