#include "server/admin/metrics/link_metrics.h"

#include <algorithm>

#include "server/broker/links/links.h"
#include "server/broker/services/broker_services.h"
#include "server/client/status/link_judgement.h"
#include "server/metadata/links/link_messages.h"

namespace muir::server {
namespace {

constexpr std::int64_t kSilentProxyMs = 15'000;

Task<void> sample_links(const BrokerServices& broker, std::vector<LinkStatus>& statuses) {
  if (broker.links != nullptr) statuses = broker.links->statuses();
  co_return;
}

bool is_silent_proxy(const ProxyStatus& proxy) { return proxy.silent_ms < 0 || proxy.silent_ms > kSilentProxyMs; }

void write_driven_links(Exposition& out, const std::vector<LinkStatus>& statuses) {
  auto& bytes = out.gauge("muir_link_lag_bytes", "Estimated bytes that the source has and the copies lack.");
  auto& records = out.gauge("muir_link_lag_records", "Offsets that the source has and the copies lack.");
  auto& seconds = out.gauge("muir_link_lag_seconds", "Time since the copies last had all records of the source.");
  auto& measured =
      out.gauge("muir_link_lag_measured", "1 if the lag is exact. Otherwise it is a lower bound, or has no series.");
  auto& rate = out.gauge("muir_link_bytes_per_second", "Recent transfer rate.");
  auto& problems = out.gauge("muir_link_problems", "Problems that muir link status names.");
  auto& proxies = out.gauge("muir_link_proxies", "Registered proxies.");
  auto& silent = out.gauge("muir_link_silent_proxies", "Registered proxies that have not polled for 15 seconds.");
  auto& late = out.gauge("muir_link_late_records", "Offsets that the source has got after the promotion.");
  for (const LinkStatus& status : statuses) {
    const Labels labels{{"link", status.name}};
    problems.add(labels, status.problems.size());
    late.add(labels, status.late_records);
    proxies.add(labels, status.proxies.size());
    if (is_promoted_in(status.phase) && !status.is_drill) continue;
    silent.add(labels, std::ranges::count_if(status.proxies, is_silent_proxy));
    const auto add_lag = [&](Exposition::Family& family, std::int64_t value, double unit) {
      if (operations::lag_figure(status, value).state() != operations::Figure::State::unknown)
        family.add(labels, static_cast<double>(value) / unit);
    };
    add_lag(bytes, status.lag.bytes, 1);
    add_lag(records, status.lag.records, 1);
    add_lag(seconds, status.lag.ms, 1000);
    measured.add(labels, operations::lag_figure(status, 0).is_exact());
    rate.add(labels, status.bytes_per_second);
  }
}

}  // namespace

void write_link_metrics(Exposition& out, const MetricSources& sources, const MetadataImage& image) {
  if (!sources.services.has<BrokerServices>() || !out.wants("muir_link_")) return;
  std::vector<LinkRecord> links = all_links(image);
  std::erase_if(links, [](const auto& one) { return one.phase == LinkPhase::none || one.phase > LinkPhase::promoted; });
  if (links.empty()) return;
  std::vector<LinkStatus> statuses;
  sources.run_on(*sources.services.shards.front(),
                 [&] { return sample_links(sources.services.get<BrokerServices>(), statuses); });
  auto& phases = out.gauge("muir_link_phase", "1 for the present phase.");
  auto& drivers = out.gauge("muir_link_driver", "1 on the broker that drives the link, 0 on the others.");
  for (const LinkRecord& link : links) {
    const Labels labels{{"link", link.name}};
    phases.add(labels.with("phase", is_in_drill(link) ? "drill" : boost::describe::enum_to_string(link.phase, "")), 1);
    drivers.add(labels, std::ranges::count(statuses, link.name, &LinkStatus::name));
  }
  write_driven_links(out, statuses);
}

}  // namespace muir::server
