#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/broker/share/batch_reader.h"
#include "server/broker/share/in_flight_records.h"
#include "server/broker/share/share_fetch.h"
#include "server/broker/share/waiting_fetches.h"
#include "server/replica/partitions/partition.h"
#include "server/tenancy/tenant/state_budget.h"

namespace muir::server {

// The rest of the broker, as share partitions use it.  Every function is called on the shard of a partition.
class SharePartitionHost {
 public:
  virtual ~SharePartitionHost() = default;

  virtual ShareGroupSettings settings_of(std::string_view group_id) const = 0;

  // As in ShareStateClient.
  virtual Task<ShareStateResult> read_state(SharePartitionKey key, std::int32_t leader_epoch) = 0;
  virtual Task<ShareStateResult> write_state(SharePartitionKey key, ShareState update) = 0;

  // As DeadLetterQueue::write().
  virtual Task<std::optional<Offset>> write_dead_letters(std::string group_id, std::shared_ptr<Partition> source,
                                                         std::vector<DeadLetters> letters) = 0;
};

// One partition that this broker leads, as one share group consumes it (KIP-932).  It connects the InFlightRecords to
// the log, the share coordinator, the dead-letter queue and the timers.
//
// It is closed when the broker no longer leads the partition, or when the coordinator refuses its state.  The next
// fetch then creates another one, which loads the state again. Owner: SharePartitions, on the shard of the partition.
// Its tasks keep it alive.
class SharePartition final : public std::enable_shared_from_this<SharePartition>,
                             private PartitionWatch,
                             private Timer {
 public:
  // The container of the share partitions of one shard.  It outlives their tasks.
  class Owner {
   public:
    virtual TaskGroup& tasks() = 0;
    virtual bool is_group_used(std::string_view group_id) const = 0;
    virtual void remove(const SharePartitionKey& key) = 0;

   protected:
    ~Owner() = default;
  };

  SharePartition(std::string group_id, const std::shared_ptr<Partition>& partition, SharePartitionHost& host,
                 Owner& owner);

  // Counts this object in the state of `payer`, which may be null.  Returns false if that has no room.
  bool try_charge(const Tenant* payer) { return charge_.try_set(payer, memory_bytes(), StateUse::growth); }

  // Begins to load the state.  Called once, when the owner contains this object.
  void start(const ShareFetchRound& first_round);

  bool reads(const std::shared_ptr<Partition>& partition) const { return partition_.lock() == partition; }

  // Acquires records within what is left of the round's limits.  Does not wait for the state or for records.  If no
  // record is left to deliver, the partition becomes idle in the round's session.
  Task<void> fetch(Partition& partition, ShareFetchRound& round, ShareFetchItem& item);

  // Returns when the changes are durable.  After COORDINATOR_NOT_AVAILABLE they are written later.
  Task<AcknowledgeResult> acknowledge(std::string_view member_id, std::span<const Acknowledgement> acknowledgements,
                                      DeliveryRules rules);

  // Releases the records of a member whose session has ended.
  void release(std::string_view member_id);

  // Drops the reference to a session that this partition has left.
  void forget(const std::shared_ptr<SessionPartitions>& session);

  // Closes this object when nothing is left to write, unless its group has a session again by then.
  void retire();

  void close();

 private:
  PartitionKey partition_key() const { return {key_.topic_id, PartitionId{key_.partition}}; }
  void partition_moved() override;
  void fired() override;

  Task<void> load(std::shared_ptr<SharePartition> self, std::shared_ptr<Partition> partition);
  Task<wire::ErrorCode> restore(Partition& partition);
  Task<wire::ErrorCode> store_start(Offset start);
  void take(const BatchesRead& read, ShareFetchRound& round, ShareFetchItem& item);
  bool is_idle(const Partition& partition) const;
  bool try_set_idle(Partition& partition, const ShareFetchRound& round);
  void wake_idle_sessions();
  std::size_t memory_bytes() const;
  void changed();
  void wake_if_readable();
  Task<void> write_changes(std::shared_ptr<SharePartition> self);
  Task<void> write_dead_letters(std::shared_ptr<SharePartition> self);
  void close_if_retired();

  const SharePartitionKey key_;
  const std::weak_ptr<Partition> partition_;
  const Epoch leader_epoch_;
  SharePartitionHost& host_;
  Owner& owner_;
  DeliveryRules rules_;                     // As the last request or timer has seen them.
  std::optional<InFlightRecords> records_;  // Absent until the state is loaded.
  std::int32_t state_epoch_ = 0;
  wire::ErrorCode load_error_ = wire::ErrorCode::NONE;  // For the next fetch.
  StateCharge charge_;
  BatchReader reader_;
  WaitingFetches waiting_;                                   // The fetches for which it is due, but cannot deliver yet.
  std::vector<std::shared_ptr<SessionPartitions>> idle_in_;  // Each session once.  The sessions pay for the memory.
  // Not null while idle_in_ has sessions.  A partition that is stopped and destroyed in one loop turn would not notify
  // its watches.
  std::shared_ptr<Partition> kept_partition_;
  std::vector<Completion<AcknowledgeResult>*> awaiting_write_;  // At most one for each connection.
  bool is_writing_ = false;
  bool is_writing_dead_letters_ = false;
  bool is_retired_ = false;
  bool is_closed_ = false;
};

}  // namespace muir::server
