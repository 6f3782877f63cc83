#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/metadata/links/link_messages.h"
#include "wire/base/clock.h"

namespace muir::server {

// The latest report of each registered proxy of a link.  Pure.  Owner: the link's driver.
class ProxyRoster {
 public:
  // Ignores a report that is not from the registered incarnation, or that a later one has overtaken.
  void add(const LinkRecord& link, ProxyPoll report, Instant now);

  // Returns the registered proxies that have not applied the link's phase.
  std::vector<std::string> unconfirmed(const LinkRecord& link) const;

  std::vector<ProxyStatus> statuses(const LinkRecord& link, Instant now) const;
  std::vector<LinkFinding> findings(const LinkRecord& link) const;
  std::set<std::int64_t> producer_ids(const LinkRecord& link) const;
  std::vector<std::string> addresses() const;

 private:
  struct Heard {
    ProxyPoll report;
    Instant at;
  };

  const Heard* find(const LinkRecord& link, const std::string& id) const;

  std::map<std::string, Heard> heard_;
};

}  // namespace muir::server
