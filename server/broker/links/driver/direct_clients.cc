#include "server/broker/links/driver/direct_clients.h"

#include <algorithm>
#include <array>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/metadata/state/protections.h"
#include "wire/record/batch.h"

namespace muir::server {
namespace {

constexpr std::size_t kNamedFindingsMax = 5;
constexpr std::size_t kNamedClientsMax = 5;
constexpr std::int64_t kRecentWriteMs = 10'000;

using ClientsBySubject = std::map<std::string, std::set<std::string>>;

// Java writes `name/address`, and does not shorten IPv6 addresses.
std::string comparable_host(std::string_view host) {
  host.remove_prefix(host.rfind('/') + 1);
  std::string text(host.substr(0, host.find('%')));
  std::array<char, sizeof(in6_addr)> bytes{};
  if (::inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1) text.assign(bytes.begin(), bytes.end());
  return text;
}

LinkFindings findings_of(const char* code, const ClientsBySubject& clients) {
  LinkFindings findings;
  for (const auto& [subject, all] : clients) {
    std::vector<std::string> named(all.begin(), all.end());
    if (named.size() > kNamedClientsMax) {
      named.resize(kNamedClientsMax);
      named.push_back(fmt::format("{} more", all.size() - kNamedClientsMax));
    }
    findings.push_back(
        {LinkSeverity::error, code, printable_source_text(subject),
         printable_source_text(fmt::format("Clients write to the source without a proxy: {}. Stop or redirect them.",
                                           fmt::join(named, "; ")))});
  }
  return findings;
}

// The writes of all proxies.
class ForwardedRecords {
 public:
  explicit ForwardedRecords(const SwitchFacts& facts)
      : facts_(facts), is_complete_(facts.proxies.knows_clients(facts.link)) {
    for (const ProxyPoll* const report : facts.proxies.reports(facts.link)) {
      producer_ids_.insert(report->producer_ids.begin(), report->producer_ids.end());
      for (const ForwardedWrites& one : report->writes) writes_.emplace(Place(one.topic, one.partition), &one);
    }
  }

  bool has_producer(std::int64_t id) const { return producer_ids_.contains(id); }

  // Returns nothing unless all are known.
  std::optional<WrittenRanges> offsets_in(const SurveyedPartition& copy) const {
    const auto names = facts_.names.find(copy.topic_id);
    if (!is_complete_ || names == facts_.names.end()) return std::nullopt;
    WrittenRanges all;
    for (const std::string& name : names->second.forwarded) {
      for (auto [one, end] = writes_.equal_range({name, copy.partition}); one != end; ++one) {
        if (one->second->is_uncertain) return std::nullopt;
        all.insert(all.end(), one->second->offsets.begin(), one->second->offsets.end());
      }
    }
    return all;
  }

 private:
  using Place = std::pair<std::string_view, std::int32_t>;

  const SwitchFacts& facts_;
  const bool is_complete_;
  std::set<std::int64_t> producer_ids_;
  std::multimap<Place, const ForwardedWrites*> writes_;
};

std::int64_t end_in(const CopyEnds& ends, const SurveyedPartition& copy) {
  const auto found = ends.find({copy.topic_id, copy.partition});
  return found == ends.end() ? 0 : found->second.offset;
}

}  // namespace

// The ids name the producers.  They are also all that is left where a proxy does not know the offsets.
LinkFindings find_direct_writers(const SwitchFacts& facts, const CopyEnds& watched_from, const CopyEnds& held_from) {
  const ForwardedRecords forwarded(facts);
  ClientsBySubject writers;
  for (const SurveyedPartition& copy : facts.survey.partitions) {
    const std::int64_t from = end_in(watched_from, copy);
    if (copy.end <= from) continue;
    const std::string topic = facts.topic_of(copy);
    const auto is_foreign = [&](std::int64_t producer_id, std::int64_t last_offset) {
      return last_offset >= (forwarded.has_producer(producer_id) ? end_in(held_from, copy) : from);
    };
    if (is_foreign(kNoProducerId.value, copy.last_plain_offset))
      writers[topic].insert("a producer without an id to " + topic);
    for (const SurveyedProducer& producer : copy.producers) {
      if (!is_foreign(producer.id, producer.last_offset)) continue;
      const std::string id = facts.transactional_id_of(producer.id);
      writers[topic].insert(id.empty() ? fmt::format("producer {} to {}", producer.id, topic)
                                       : fmt::format("transactional id {} to {}", id, topic));
    }
    const auto offsets = writers.contains(topic) ? std::nullopt : forwarded.offsets_in(copy);
    if (offsets && has_other_offsets(copy.data, from, *offsets))
      writers[topic].insert(fmt::format("{}-{} has records that no proxy has forwarded", topic, copy.partition));
  }
  return findings_of("direct-writer", writers);
}

LinkFindings find_directly_written_topics(const SwitchFacts& facts) {
  if (!facts.proxies.knows_clients(facts.link)) return {};
  std::set<std::string_view> written;
  for (const ProxyPoll* const report : facts.proxies.reports(facts.link)) {
    for (const ClientUse& use : *report->uses)
      if (use.kind == UseKind::write) written.insert(use.name);
  }
  ClientsBySubject writers;
  for (const SurveyedPartition& copy : facts.survey.partitions) {
    const auto names = facts.names.find(copy.topic_id);
    if (copy.idle_ms < 0 || copy.idle_ms > kRecentWriteMs || names == facts.names.end()) continue;
    if (std::ranges::none_of(names->second.forwarded,
                             [&written](const std::string& name) { return written.contains(name); }))
      writers[names->second.stored].insert(names->second.stored +
                                           " has got records in the last 10 s that no proxy has forwarded");
  }
  return findings_of("direct-writer", writers);
}

// Member ids are random, so they need no group.
LinkFindings find_direct_members(const SwitchFacts& facts, const std::vector<std::string>& proxy_hosts,
                                 bool trusts_addresses) {
  trusts_addresses |= !facts.proxies.knows_clients(facts.link);
  std::set<std::string> hosts;
  std::set<std::string_view> ids, groups;
  if (trusts_addresses) hosts = {"", "0.0.0.0"};  // The source does not tell these.
  for (const std::string& host : proxy_hosts) hosts.insert(comparable_host(host));
  for (const ProxyPoll* const report : facts.proxies.reports(facts.link)) {
    for (const std::string& host : report->addresses)
      if (trusts_addresses) hosts.insert(comparable_host(host));
    if (!report->uses) continue;
    for (const ClientUse& use : *report->uses) {
      if (!use.member.empty()) ids.insert(use.member);
      if (use.kind == UseKind::group) groups.insert(use.name);
    }
  }
  ClientsBySubject members;
  for (const LinkedMember& member : facts.members) {
    if (!hosts.contains("*") && !ids.contains(member.id) && !hosts.contains(comparable_host(member.host)))
      members[member.group].insert(
          fmt::format("client {} at {} in group {}", member.client_id, member.host, member.group));
  }
  for (const std::string& group : facts.committing_groups) {
    const bool is_forwarded = groups.contains(group) || groups.contains(group.substr(facts.link.prefix.size())) ||
                              groups.contains(group.substr(owner_prefix_of(group).size()));
    if (!trusts_addresses && proxy_hosts.empty() && !is_forwarded)
      members[group].insert(fmt::format("a client that commits offsets in group {} without joining it", group));
  }
  return findings_of("direct-member", members);
}

LinkResult<> reject_findings(const LinkFindings& findings, const std::vector<std::string>& accepted) {
  std::vector<std::string> texts;
  std::size_t count = 0;
  for (const LinkFinding& one : findings) {
    const std::string name = one.subject.empty() ? one.code : one.code + ":" + one.subject;
    const auto accepts = [&](const std::string& text) { return text == one.code || text == name; };
    if (one.severity == LinkSeverity::error && std::ranges::none_of(accepted, accepts) && count++ < kNamedFindingsMax)
      texts.push_back(fmt::format("{} (To switch anyway: --accept {})", one.message, name));
  }
  if (texts.empty()) return {};
  if (count > texts.size())
    texts.push_back(fmt::format("There are {} more. Run `muir link check`.", count - texts.size()));
  return LinkError{fmt::to_string(fmt::join(texts, " ")), true};
}

}  // namespace muir::server
