#include "server/admin/metrics/tiering_metrics.h"

#include <fmt/format.h>

#include "server/broker/services/broker_services.h"
#include "server/broker/tiering/tiering.h"

namespace muir::server {
namespace {

Task<void> sample_tiering(const Tiering& tiering, TieringFigures& figures) {
  figures = tiering.figures();
  co_return;
}

void write_tiering_counts(Exposition& out, const TieringFigures& figures) {
  const auto write = [&](std::string_view name, std::string_view help, std::uint64_t TieringCounts::* count) {
    auto& family = out.counter(fmt::format("kafka_server_brokertopicmetrics_{}_total", name), help);
    family.add({}, figures.total.*count);
    for (const auto& [topic, counts] : figures.counts) family.add({{"topic", topic}}, counts.*count);
  };
  write("remotecopyrequests", "Uploads of segments.", &TieringCounts::copy_requests);
  write("remotecopyerrors", "Uploads that failed.", &TieringCounts::copy_errors);
  write("remotecopybytes", "Bytes of uploaded segments.", &TieringCounts::copy_bytes);
  write("remotefetchrequests", "Reads of remote segments.", &TieringCounts::fetch_requests);
  write("remotefetcherrors", "Remote reads that failed.", &TieringCounts::fetch_errors);
  write("remotefetchbytes", "Bytes of records from remote segments.", &TieringCounts::fetch_bytes);
  write("remotedeleterequests", "Deletions of remote segments.", &TieringCounts::delete_requests);
  write("remotedeleteerrors", "Remote deletions that failed.", &TieringCounts::delete_errors);
  write("buildremotelogauxstaterequests", "Starts of followers from the store.", &TieringCounts::rebuild_requests);
  write("buildremotelogauxstateerrors", "Such starts that failed.", &TieringCounts::rebuild_errors);
  out.counter("kafka_server_delayedremotefetchmetrics_expires_total", "Fetches that waited for the store in vain.",
              figures.expired_fetches);
  out.counter("kafka_server_delayedremotelistoffsetsmetrics_expires_total", "Remote look-ups that timed out.",
              figures.expired_lookups);
}

void write_tiering_levels(Exposition& out, const TieringFigures& figures) {
  const auto write = [&](std::string_view name, std::string_view help, std::uint64_t TieringLevels::* level) {
    std::map<std::string_view, std::uint64_t> by_topic;
    std::uint64_t total = 0;
    for (const auto& [topic, levels] : figures.levels) {
      by_topic[topic] += levels.*level;
      total += levels.*level;
    }
    auto& family = out.gauge(fmt::format("kafka_server_brokertopicmetrics_{}", name), help);
    family.add({}, total);
    for (const auto& [topic, sum] : by_topic) family.add({{"topic", topic}}, sum);
  };
  write("remotecopylagbytes", "Bytes of closed segments that are not uploaded.", &TieringLevels::copy_lag_bytes);
  write("remotecopylagsegments", "Closed segments that are not uploaded.", &TieringLevels::copy_lag_segments);
  write("remotedeletelagbytes", "Bytes of remote segments that await deletion.", &TieringLevels::delete_lag_bytes);
  write("remotedeletelagsegments", "Remote segments that await deletion.", &TieringLevels::delete_lag_segments);
  write("remotelogsizebytes", "Bytes in the store of the partitions led here.", &TieringLevels::remote_bytes);
  write("remotelogmetadatacount", "Remote segments of the partitions led here.", &TieringLevels::remote_segments);
  write("remotelogsizecomputationtime", "Milliseconds to count these bytes.", &TieringLevels::size_computation_ms);
}

}  // namespace

void write_tiering_metrics(Exposition& out, const MetricSources& sources) {
  if (!sources.services.has<BrokerServices>() || !out.wants("kafka_server_")) return;
  const Tiering* const tiering = sources.services.get<BrokerServices>().tiering;
  if (tiering == nullptr) return;
  TieringFigures figures;
  sources.run_on(*sources.services.shards.front(), [&] { return sample_tiering(*tiering, figures); });
  write_tiering_counts(out, figures);
  write_tiering_levels(out, figures);
}

}  // namespace muir::server
