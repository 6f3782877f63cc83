#include "server/broker/links/driver/proxy_roster.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muir::server {
namespace {

bool is_registered(const LinkRecord& link, const ProxyPoll& report) {
  const auto found = link.proxies.find(report.id);
  return found != link.proxies.end() && found->second == report.incarnation;
}

}  // namespace

void ProxyRoster::add(const LinkRecord& link, ProxyPoll report, Instant now) {
  std::erase_if(heard_, [&link](const auto& one) { return !is_registered(link, one.second.report); });
  if (!is_registered(link, report)) return;
  Heard& heard = heard_[report.id];
  heard.at = now;
  if (!heard.report.id.empty() && report.applied < heard.report.applied) return;
  if (!report.uses) report.uses = std::move(heard.report.uses);
  heard.report = std::move(report);
}

const ProxyRoster::Heard* ProxyRoster::find(const LinkRecord& link, const std::string& id) const {
  const auto found = heard_.find(id);
  return found != heard_.end() && is_registered(link, found->second.report) ? &found->second : nullptr;
}

std::vector<std::string> ProxyRoster::unconfirmed(const LinkRecord& link) const {
  std::vector<std::string> ids;
  for (const auto& [id, incarnation] : link.proxies) {
    const Heard* const heard = find(link, id);
    if (heard == nullptr || heard->report.applied != link.phase_version) ids.push_back(id);
  }
  return ids;
}

std::vector<ProxyStatus> ProxyRoster::statuses(const LinkRecord& link, Instant now) const {
  std::vector<ProxyStatus> statuses;
  for (const auto& [id, incarnation] : link.proxies) {
    ProxyStatus& status = statuses.emplace_back();
    status.id = id;
    const Heard* const heard = find(link, id);
    if (heard == nullptr) continue;
    status.silent_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now - heard->at).count();
    status.is_current = heard->report.applied == link.phase_version;
    status.held_ms = heard->report.held_ms;
    status.problem = heard->report.problem;
  }
  return statuses;
}

std::vector<LinkFinding> ProxyRoster::findings(const LinkRecord& link) const {
  std::vector<LinkFinding> findings;
  for (const ProxyPoll* const report : reports(link)) {
    if (!report->problem.empty()) findings.push_back({LinkSeverity::error, "proxy", report->id, report->problem});
    if (!report->knows_clients) {
      findings.push_back(
          {LinkSeverity::warning, "clients-unchecked", report->id,
           "This proxy is of an earlier release, or has too many clients, so not all of them are checked."});
    }
  }
  return findings;
}

std::vector<const ProxyPoll*> ProxyRoster::reports(const LinkRecord& link) const {
  std::vector<const ProxyPoll*> all;
  for (const auto& [id, heard] : heard_)
    if (is_registered(link, heard.report)) all.push_back(&heard.report);
  return all;
}

bool ProxyRoster::knows_clients(const LinkRecord& link) const {
  return std::ranges::all_of(link.proxies, [&](const auto& proxy) {
    const Heard* const heard = find(link, proxy.first);
    return heard != nullptr && heard->report.knows_clients && heard->report.uses;
  });
}

bool ProxyRoster::has_heard_all_since(const LinkRecord& link, Instant time) const {
  return std::ranges::all_of(link.proxies, [&](const auto& proxy) {
    const Heard* const heard = find(link, proxy.first);
    return heard != nullptr && heard->at > time;
  });
}

}  // namespace muir::server
