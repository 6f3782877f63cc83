#include <fmt/format.h>

#include "server/admin/metrics/writers.h"
#include "server/proxy/listener_link_status.h"

namespace muir::server {

void write_upstream_metrics(const Scrape& scrape) {
  using enum UpstreamEvent;
  constexpr std::pair<std::string_view, UpstreamEvent> kFailures[] = {{"unreachable", unreachable},
                                                                      {"authentication", failed_logins},
                                                                      {"disconnected", lost},
                                                                      {"timeout", timeouts},
                                                                      {"invalid_response", malformed_responses}};
  Exposition& out = scrape.out;
  const auto name = [](std::string_view end) { return fmt::format("muir_proxy_upstream_{}", end); };
  auto& connections = out.gauge(name("connections"), "Open connections to a broker.");
  auto& creations = out.counter(name("connections_opened_total"), "Connections that were opened.");
  auto& failures = out.counter(name("failures_total"), "Connections that failed while they were opened or in use.");
  auto& all_requests = out.counter(name("requests_total"), "Requests that were sent, those of the proxy included.");
  auto& in_flight = out.gauge(name("requests_in_flight"), "Requests that wait for their response.");
  auto& sent = out.counter(name("sent_bytes_total"), "Bytes of requests.");
  auto& received = out.counter(name("received_bytes_total"), "Bytes of responses.");
  Summary times(out, scrape.recent, name("response_time_ms"),
                "Time until a broker responds, except to Fetch, ShareFetch, JoinGroup and SyncGroup.",
                kMicrosecondsPerMs);
  for (const auto& [key, metrics] : scrape.sample.total.upstreams) {
    const Labels labels{{"listener", key.first}, {"broker", key.second}};
    const auto& events = metrics.events;
    connections.add(labels, events[opened] - events[closed]);
    creations.add(labels, events[opened]);
    for (const auto& [reason, event] : kFailures) failures.add(labels.with("reason", reason), events[event]);
    all_requests.add(labels, events[requests]);
    in_flight.add(labels, events[waits_begun] - events[waits_ended]);
    sent.add(labels, events[sent_bytes]);
    received.add(labels, events[received_bytes]);
    times.add(labels, metrics.response_times);
  }
}

void write_proxy_link_metrics(Exposition& out, const ListenerLinkStatuses& links, Instant now) {
  using Seconds = std::chrono::duration<double>;
  const auto statuses = links.all();
  if (statuses.empty()) return;
  auto& holding = out.gauge("muir_proxy_link_holding", "1 while the listener holds requests.");
  auto& side = out.gauge("muir_proxy_link_uses_destination", "1 if the listener forwards to its destination.");
  auto& silence = out.gauge("muir_proxy_link_silent_seconds", "Time since the last successful poll of the link.");
  auto& hold = out.gauge("muir_proxy_link_last_hold_seconds", "The length of the last finished hold.");
  for (const auto& [listener, status] : statuses) {
    const Labels labels{{"listener", listener}, {"link", status.link}};
    holding.add(labels, status.gate.is_open() ? 0 : 1);
    side.add(labels, status.gate.side == ProxySide::destination ? 1 : 0);
    silence.add(labels, Seconds(now - status.heard_at).count());
    hold.add(labels, Seconds(status.last_hold).count());
  }
}

}  // namespace muir::server
