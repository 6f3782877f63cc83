#pragma once

#include "server/broker/links/driver/promotion.h"
#include "server/broker/links/driver/switch_machine.h"

namespace muir::server {

// Carries out the tasks of a SwitchMachine.  Owner: the link's driver.
class LinkSwitch {
 public:
  LinkSwitch(DrivenLink& driven, Promotion& promotion);

  // Returns when the machine has ended, or the driver stops.
  Task<void> run();

  // Returns what a switch would find out about the clients now.  It changes nothing.
  Task<LinkResult<LinkFindings>> examine_clients();

 private:
  void refresh_facts();
  Task<LinkResult<>> prepare(const SwitchAction& action, LinkRecord link);
  Task<LinkResult<>> mirror(const LinkRecord& link);
  Task<LinkResult<>> read_ends();
  Task<LinkResult<>> read_state(const LinkRecord& link);
  Task<LinkResult<>> check_conflicts(const LinkRecord& link);
  Task<LinkResult<>> prove();
  Task<void> survey();
  Task<void> note_first_offsets(const LinkRecord& link);
  void find_committing_groups();
  StateImport import_of(const LinkRecord& link) const;

  DrivenLink& driven_;
  Promotion& promotion_;
  SwitchFacts facts_;
  std::optional<std::map<std::string, std::size_t>> first_offsets_;  // The hashes when the watch began.
};

}  // namespace muir::server
