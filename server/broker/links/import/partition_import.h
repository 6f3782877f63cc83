#pragma once

#include <atomic>
#include <memory>
#include <string_view>

#include "server/broker/links/import/import_messages.h"
#include "server/broker/links/source/link_names.h"
#include "server/broker/services/broker_services.h"

namespace muir::server {

// A call that an ImportServer has accepted.  All shards read it.
struct ServedImport {
  BrokerServices& broker;
  const TenantCache* tenants;  // May be null.
  const LinkRecord& link;
  const LinkNames& names;  // Only for `import.wipe`.
  std::string_view verb;
  const ImportCall& request;
  const std::atomic<bool>& is_stopped;
};

// Carries out one part of a call.  The arguments outlive it.
class PartitionImport {
 public:
  PartitionImport(const ServedImport& served, std::string_view topic, ImportPart& part, ImportReply& reply)
      : served_(served), topic_(topic), key_{part.topic_id, PartitionId{part.partition}}, part_(part), reply_(reply) {}

  // Called once, on the partition's shard.  STALE_CONTROLLER_EPOCH means that the link has entered another step.
  Task<wire::ErrorCode> run();

 private:
  template <class Machine>
  Machine& machine() const {
    return static_cast<Machine&>(hosted_->machine());
  }

  void note(wire::ErrorCode error);
  bool check_step();
  ProducerId stored_id(std::int64_t producer_id) const;
  Task<void> await_coordinator();
  Task<void> execute(StateMachinePartition::Decide decide, InTransaction transaction);

  void describe();
  void write_entries(Effects& effects);
  Task<void> write_pending(ImportEntry& entry);
  void wipe(Moment now, Effects& effects);
  Task<void> reset_epochs();
  Task<void> end_transactions();
  Task<void> write_markers(std::vector<TransactionMarker> markers);

  const ServedImport& served_;
  const std::string_view topic_;
  const PartitionKey key_;
  ImportPart& part_;
  ImportReply& reply_;
  std::shared_ptr<Partition> partition_;           // These two are set only during run().
  std::shared_ptr<StateMachinePartition> hosted_;  // Null unless the topic is internal.
  std::int64_t salt_ = 0;
  wire::ErrorCode error_ = wire::ErrorCode::NONE;
};

}  // namespace muir::server
