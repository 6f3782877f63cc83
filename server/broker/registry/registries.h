#pragma once

#include <map>
#include <mutex>

#include "server/broker/client/internal_client.h"
#include "server/broker/registry/registry_writer.h"
#include "server/metadata/calls/link_call.h"
#include "storage/log/files/append_queue.h"

namespace muir::server {

// The schema registries of a broker: that of the cluster, and one for each tenant.  Each is named by its stored topic.
// It is loaded when it is used, and dropped after kIdleMax.  Owner: the BrokerServer.  Any data shard may call it.
class Registries final : private Timer {
 public:
  static constexpr std::chrono::seconds kRecentMax{1};
  static constexpr std::chrono::minutes kIdleMax{10};

  // `services` outlives all tasks.  `dialer` is of the first shard.
  Registries(const Services& services, const NodeDialer& dialer);

  // Returns a view without a wait.  Once in kRecentMax it returns null instead, and that caller reads.
  RegistryViewPtr recent(std::string_view topic);

  // Unless the caller `needs_fresh`, it waits only briefly for a registry that is loaded.
  Task<RegistryReading> read(const std::string& topic, bool needs_fresh);

  // Returns whether this broker's metadata is current enough to tell a client that an id does not exist.
  Task<bool> may_deny_ids();

  // Has the topic's leader make a change that the caller has authorized.
  Task<RegistryReply> write(const std::string& topic, const RegistryCall& wanted);
  Task<LinkReply> serve_forwarded(const LinkCall& forwarded);

  // These two run on the first shard.
  void stop();
  Task<void> close();

 private:
  struct Entry {
    LoadedRegistry registry;
    storage::AppendQueue forwarding, committing;
    Instant used_at;
  };
  struct Recent {
    RegistryViewPtr view;
    Uuid topic_id;
    Instant asked_at;
  };

  Shard& home() const { return *services_.shards.front(); }
  std::shared_ptr<Entry> entry_of(const std::string& topic);
  Task<RegistryResult<RegistryReply>> send_to_leader(const std::string& topic, const RegistryCall& wanted,
                                                     Instant deadline);
  Task<RegistryResult<RegistryReply>> commit(const std::string& topic, const RegistryCall& wanted, Instant deadline);
  void fired() override;

  const Services& services_;
  const RegistryViewPtr empty_ = std::make_shared<RegistryView>();
  InternalClient client_;
  RegistryWriter writer_;
  TaskGroup tasks_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;
  bool is_stopped_ = false;
  std::mutex mutex_;  // For the next member.  The others belong to the first shard.
  std::map<std::string, Recent, std::less<>> recent_;
};

}  // namespace muir::server
