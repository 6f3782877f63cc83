#pragma once

#include <cstdint>
#include <map>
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
  std::vector<const ProxyPoll*> reports(const LinkRecord& link) const;
  // Returns whether each registered proxy has listed all that its clients use.
  bool knows_clients(const LinkRecord& link) const;
  bool has_heard_all_since(const LinkRecord& link, Instant time) const;

 private:
  struct Heard {
    ProxyPoll report;
    Instant at;
  };

  const Heard* find(const LinkRecord& link, const std::string& id) const;

  std::map<std::string, Heard> heard_;
};

}  // namespace muir::server
