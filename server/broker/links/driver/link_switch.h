#pragma once

#include <map>
#include <string>

#include "server/broker/links/driver/cluster_survey.h"
#include "server/broker/links/driver/driven_link.h"
#include "server/broker/links/driver/switch_note.h"

namespace muir::server {

// One attempt to switch, from the phase `watching` up to the commit.  It changes nothing that a cancellation would
// have to undo.  Owner: the link's driver.
class LinkSwitch {
 public:
  LinkSwitch(DrivenLink& driven, LinkRecord link);

  // Returns when the switch is committed or cancelled, or the driver stops.
  Task<void> run();

 private:
  using Ends = std::map<std::pair<Uuid, std::int32_t>, SourceEnd>;  // By the topic id of the copy.

  Task<LinkResult<>> attempt();
  Task<LinkResult<>> watch();
  Task<LinkResult<>> approach();
  Task<LinkResult<>> check_destination();
  Task<LinkResult<>> hold();
  Task<LinkResult<>> drain();
  Task<LinkResult<>> drain_once();
  Task<LinkResult<>> freeze_copies();
  Task<LinkResult<>> commit();

  Task<LinkResult<>> await_proxies(Instant deadline);
  Task<LinkResult<>> mirror_metadata();
  Task<LinkResult<Ends>> source_ends();
  Task<LinkResult<>> await_copies(const Ends& ends);
  Task<LinkResult<>> repeat(Task<LinkResult<>> (LinkSwitch::*step)());

  std::string first_behind(const Ends& ends) const;
  LinkResult<> check_same_proxies() const;
  LinkResult<> check_members() const;
  LinkResult<> check_producers() const;

  DrivenLink& driven_;
  LinkRecord link_;
  SwitchNote note_;
  const ConfigMap proxies_;  // The proxies that were registered at the beginning.
  Instant deadline_;
  std::optional<Ends> watched_from_;  // The proxies know the producers of all later records that they forwarded.
  std::optional<Ends> held_from_;     // They have forwarded no later record.
  CopySurvey copies_;
};

}  // namespace muir::server
