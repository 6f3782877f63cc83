#pragma once

#include <functional>
#include <map>

#include "server/broker/links/driver/proxy_roster.h"
#include "server/broker/links/source/cluster_survey.h"
#include "server/broker/links/source/source_cluster.h"
#include "server/broker/links/state/linked_state.h"

namespace muir::server {

using CopyEnds = std::map<std::pair<Uuid, std::int32_t>, SourceEnd>;  // The source's, by the topic id of the copy.
using LinkFindings = std::vector<LinkFinding>;

struct CopyNames {
  std::string stored;
  std::set<std::string> forwarded;  // The texts by which a proxy can know it, as in ClientUse.
};

// A driver's latest observations of a link.  The decisions of a switch depend on nothing else.
struct SwitchFacts {
  std::string topic_of(const SurveyedPartition& copy) const {
    const auto found = names.find(copy.topic_id);
    return found == names.end() ? copy.topic_id.to_string() : found->second.stored;
  }

  const ProxyRoster& proxies;
  LinkRecord link;
  Instant now;
  std::int64_t wall_ms = 0;

  std::map<Uuid, CopyNames> names;
  CopyEnds ends;
  ClusterSurvey survey;
  std::string state_problem;  // Why the groups and transactions are not up to date, if so.
  bool has_state_changed = false;
  std::vector<LinkedMember> members;
  std::set<std::string> committing_groups;  // They have no members, and their offsets have changed during the watch.
  std::function<std::string(std::int64_t producer_id)> transactional_id_of = [](std::int64_t) { return std::string(); };
  std::int64_t source_producer_id = -1;
  std::optional<std::set<std::string>> used_ids;  // As in SwitchNote.
  LinkFindings findings;
};

}  // namespace muir::server
