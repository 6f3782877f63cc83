#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "server/admin/metrics/writers.h"
#include "server/metadata/image/supported_features.h"

namespace muir::server {
namespace {

constexpr std::string_view kEndsProcess = "Always 0: such an error ends the process.";

// Returns `group.version` as `groupVersion`.
std::string camel_case(std::string_view feature) {
  std::string name;
  for (std::size_t i = 0; i < feature.size(); ++i) {
    const bool begins_word = i > 0 && feature[i - 1] == '.';
    if (feature[i] != '.')
      name += begins_word ? static_cast<char>(std::toupper(static_cast<unsigned char>(feature[i]))) : feature[i];
  }
  return name;
}

void write_quorum(const Scrape& scrape) {
  const QuorumSample& quorum = scrape.sample.quorum;
  const ShardSample& shard = *scrape.sample.controller_shard;
  const auto name = [](std::string_view end) { return fmt::format("kafka_server_raftmetrics_{}", end); };
  const auto gauge = [&](std::string_view end, std::string_view help, double value) {
    scrape.out.gauge(name(end), help, value);
  };
  const auto rate = [&](std::string_view end, std::string_view help, Event event) {
    gauge(end, help, scrape.recent.rate(name(end), static_cast<double>(shard.metrics.events[event])));
  };
  const auto latency = [&](std::string_view end, std::string_view what, Measure measure) {
    const Histogram recent = scrape.recent.gain(name(end), shard.metrics.measures[measure]);
    scrape.out.gauge(name(end) + "_avg", fmt::format("{}: the recent average.", what),
                     average_of(recent) / kMicrosecondsPerMs);
    scrape.out.counter(name(end) + "_max_total", fmt::format("{}: the recent maximum.", what),
                       maximum_of(recent) / kMicrosecondsPerMs);
  };
  scrape.out.family(name("current_state"), "untyped", "The role of this node in the metadata quorum.")
      .add({{"current_state", shard.metrics.quorum.state}}, 1);
  const QuorumDescription& description = quorum.description;
  gauge("current_epoch", "The epoch of the metadata quorum.", description.leader_epoch.value);
  gauge("current_leader", "The leader of the metadata quorum, or -1.", description.leader_id.value);
  gauge("current_vote", "The node for which this one has voted, or -1.", shard.metrics.quorum.vote.value);
  scrape.out.gauge(name("high_watermark"), "The end of the committed metadata.", description.high_watermark.value);
  scrape.out.gauge(name("log_end_offset"), "The end of the metadata log.", quorum.log_end.value);
  gauge("log_end_epoch", "The epoch of the last record of the metadata log.", shard.metrics.quorum.log_end_epoch.value);
  scrape.out.gauge(name("number_of_voters"), "Voters of the metadata quorum.", description.nodes.size());
  scrape.out.gauge(name("number_of_observers"), "Observers that fetch from this node.", description.observers.size());
  scrape.out.gauge(name("number_unknown_voter_connections"), "Voters without an address.",
                   std::ranges::count_if(description.nodes, [](const auto& voter) { return voter.endpoints.empty(); }));
  scrape.out.gauge(name("uncommitted_voter_change"), "1 while a change of the voters is not committed.",
                   quorum.has_uncommitted_voters);
  gauge("poll_idle_ratio_avg", "Recent fraction of time in which the controller's shard is idle.", shard.idle_ratio);
  rate("append_records_rate", "Metadata records that this node appends as the leader, recently per second.",
       Event::metadata_records_appended);
  rate("fetch_records_rate", "Metadata records that this node fetches, recently per second.",
       Event::metadata_records_fetched);
  latency("commit_latency", "Milliseconds to commit the records of a request", Measure::metadata_commit);
  latency("election_latency", "Milliseconds from this node's candidacy to a leader", Measure::metadata_election);
}

void write_loader(const Scrape& scrape) {
  const Sample& sample = scrape.sample;
  const FeaturesImage& features = sample.image->features;
  Exposition& out = scrape.out;
  out.gauge("kafka_server_metadataloader_avgidleratio",
            "Recent fraction of time in which the controller's shard is idle.", sample.controller_shard->idle_ratio);
  out.gauge("kafka_server_metadataloader_currentcontrollerid", "The active controller, or -1.",
            sample.quorum.description.leader_id.value);
  out.gauge("kafka_server_metadataloader_currentmetadataversion", "The level of metadata.version.",
            features.metadata_version().value_or(0));
  out.gauge("kafka_server_metadataloader_handleloadsnapshotcount", "Snapshots of the metadata that were loaded.",
            sample.total.events[Event::metadata_snapshots_loaded]);
  auto& levels = out.gauge("kafka_server_metadataloader_finalizedlevel", "The level of a feature.");
  levels.add({{"featureName", "metadataVersion"}}, features.metadata_version().value_or(0));
  levels.add({{"featureName", "kraftVersion"}}, sample.quorum.kraft_version);
  for (const auto& [feature, level] : features.finalized()) levels.add({{"featureName", camel_case(feature)}}, level);
  const std::int64_t written_at_ms = sample.total.levels[Level::metadata_snapshot_at_ms];
  out.gauge("kafka_server_snapshotemitter_latestsnapshotgeneratedagems",
            "Time since this process started or last wrote a snapshot of the metadata.",
            written_at_ms > 0 ? sample.wall_ms - written_at_ms
                              : std::chrono::floor<std::chrono::milliseconds>(sample.uptime).count());
  scrape.gauge("kafka_server_snapshotemitter_latestsnapshotgeneratedbytes",
               "Size of the last snapshot that this process wrote.", Level::metadata_snapshot_bytes);
}

void write_supported_levels(Exposition& out) {
  auto& lowest = out.gauge("kafka_server_node_metrics_minimum_supported_level", "The lowest level of a feature.");
  auto& highest = out.gauge("kafka_server_node_metrics_maximum_supported_level", "The highest level of a feature.");
  for (const auto& [feature, levels] : supported_features()) {
    std::string name = feature;
    std::ranges::replace(name, '.', '-');
    lowest.add({{"feature_name", name}}, levels.min);
    highest.add({{"feature_name", name}}, levels.max);
  }
}

void write_broker_metadata(const Scrape& scrape) {
  const Sample& sample = scrape.sample;
  const auto gauge = [&](std::string_view end, std::string_view help, std::int64_t value) {
    scrape.out.gauge(fmt::format("kafka_server_brokermetadatametrics_{}", end), help, value);
  };
  gauge("last_applied_record_offset", "Offset of the last applied metadata record.", sample.image->last_offset.value);
  gauge("last_applied_record_timestamp", "Time of the last applied metadata record, in milliseconds since 1970.",
        sample.image->last_timestamp_ms);
  gauge("last_applied_record_lag_ms", "Age of the last applied metadata record.",
        sample.wall_ms - sample.image->last_timestamp_ms);
  gauge("ignored_static_voters", "1 if the log names the voters, so that controller.quorum.voters is ignored.",
        sample.quorum.ignores_static_voters ? 1 : 0);
  gauge("metadata_apply_error_count", kEndsProcess, 0);
  gauge("metadata_load_error_count", kEndsProcess, 0);
  scrape.summary("kafka_server_brokermetadatalistener_metadatabatchprocessingtimeus",
                 "Time to load a batch of metadata.", Measure::metadata_batch_processing, 1);
  scrape.summary("kafka_server_brokermetadatalistener_metadatabatchsizes", "Records in a batch of metadata.",
                 Measure::metadata_batch_records, 1);
}

std::string controller_name(std::string_view end) { return fmt::format("kafka_controller_kafkacontroller_{}", end); }

void write_brokers(const Scrape& scrape) {
  constexpr int kFenced = 10, kInControlledShutdown = 20, kActive = 30;
  Exposition& out = scrape.out;
  auto& states =
      out.gauge(controller_name("brokerregistrationstate"), "10: fenced, 20: in controlled shutdown, 30: active.");
  std::map<int, int> brokers;
  for (const auto& [id, broker] : scrape.sample.image->cluster.brokers()) {
    int state = broker->is_in_controlled_shutdown ? kInControlledShutdown : kActive;
    if (broker->is_fenced) state = kFenced;
    states.add({{"broker", fmt::to_string(id.value)}}, state);
    ++brokers[state];
  }
  out.gauge(controller_name("activebrokercount"), "Brokers that are not fenced.",
            brokers[kActive] + brokers[kInControlledShutdown]);
  out.gauge(controller_name("controlledshutdownbrokercount"), "Brokers in controlled shutdown.",
            brokers[kInControlledShutdown]);
  out.gauge(controller_name("fencedbrokercount"), "Fenced brokers.", brokers[kFenced]);
  auto& ages = out.gauge(controller_name("timesincelastheartbeatreceivedms"),
                         "Age of a broker's last heartbeat, on the active controller.");
  for (const auto& [id, age] : scrape.sample.quorum.heartbeat_ages)
    ages.add({{"broker", fmt::to_string(id.value)}}, age.count());
}

void write_cluster_partitions(const Scrape& scrape) {
  const Sample& sample = scrape.sample;
  std::size_t partitions = 0, offline = 0, not_preferred = 0;
  for (const auto& [topic_id, topic] : sample.image->topics.by_id()) {
    partitions += topic->partitions.size();
    for (const auto& [index, partition] : topic->partitions) {
      if (!partition->has_leader()) ++offline;
      if (!partition->has_preferred_leader()) ++not_preferred;
    }
  }
  Exposition& out = scrape.out;
  out.gauge(controller_name("globaltopiccount"), "Topics of the cluster.", sample.image->topics.size());
  out.gauge(controller_name("globalpartitioncount"), "Partitions of the cluster.", partitions);
  out.gauge(controller_name("offlinepartitionscount"), "Partitions without a leader.", offline);
  out.gauge(controller_name("preferredreplicaimbalancecount"), "Partitions that their preferred replica does not lead.",
            not_preferred);
  out.counter("kafka_controller_controllerstats_uncleanleaderelections_total",
              "Elections of a replica that may lack committed records.", sample.unclean_elections);
  out.counter("kafka_controller_controllerstats_electionfromeligibleleaderreplicas_total",
              "Elections of an eligible leader outside the ISR (KIP-966).", sample.eligible_leader_elections);
}

}  // namespace

void write_metadata_metrics(const Scrape& scrape) {
  write_quorum(scrape);
  write_loader(scrape);
  write_supported_levels(scrape.out);
  if (scrape.sample.broker) write_broker_metadata(scrape);
}

void write_controller_metrics(const Scrape& scrape) {
  constexpr std::string_view kNoTimeOut = "Always 0: requests do not expire in the controller's queue.";
  const Sample& sample = scrape.sample;
  const auto gauge = [&](std::string_view end, std::string_view help, auto value) {
    scrape.out.gauge(controller_name(end), help, value);
  };
  gauge("activecontrollercount", "1 on the active controller, else 0.", sample.quorum.is_active_controller);
  gauge("newactivecontrollerscount", "Elections of an active controller that this node has seen.",
        sample.total.events[Event::controller_elections]);
  gauge("ignoredstaticvoters", "1 if the log names the voters, so that controller.quorum.voters is ignored.",
        sample.quorum.ignores_static_voters);
  gauge("lastappliedrecordoffset", "Offset of the last applied metadata record.", sample.image->last_offset.value);
  gauge("lastappliedrecordtimestamp", "Time of the last applied metadata record, in milliseconds since 1970.",
        sample.image->last_timestamp_ms);
  gauge("lastappliedrecordlagms", "Age of the last applied metadata record.",
        sample.wall_ms - sample.image->last_timestamp_ms);
  gauge("lastcommittedrecordoffset", "Offset of the last committed metadata record.",
        std::max<std::int64_t>(sample.quorum.description.high_watermark.value - 1, -1));
  gauge("metadataerrorcount", kEndsProcess, 0);
  gauge("eventqueueoperationsstartedcount", "Requests that the controller has begun to decide.",
        sample.total.measures[Measure::controller_queue].count());
  gauge("eventqueueoperationstimedoutcount", kNoTimeOut, 0);
  gauge("timedoutbrokerheartbeatcount", kNoTimeOut, 0);
  scrape.out.gauge("kafka_controller_controllereventmanager_avgidleratio",
                   "Recent fraction of time in which the controller's shard is idle.",
                   sample.controller_shard->idle_ratio);
  scrape.summary("kafka_controller_controllereventmanager_eventqueuetimems",
                 "Time in which a request waits for the controller.", Measure::controller_queue);
  scrape.summary("kafka_controller_controllereventmanager_eventqueueprocessingtimems", "Time to decide a request.",
                 Measure::controller_processing);
  write_brokers(scrape);
  write_cluster_partitions(scrape);
}

}  // namespace muir::server
