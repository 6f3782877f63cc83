#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "server/broker/share/session_fetch.h"
#include "server/broker/share/share_fetch.h"
#include "server/broker/share/share_sessions.h"
#include "server/metadata/publishing/metadata_subscriber.h"
#include "server/replica/fetching/fetch_cancellation.h"
#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

class SharePartitionHost;

// Serves the members of share groups (KIP-932) from the partitions that this broker leads.  Each share partition lives
// on the shard of its partition, from the first fetch until its group has no session left.
//
// The functions for requests may be called on any data shard; their arguments outlive the task.  The others are called
// on the first shard.  Owner: the broker.
class SharePartitions final : public MetadataSubscriber {
 public:
  // `replicas` and `host` outlive this object.  `session_slots`: group.share.max.share.sessions.
  SharePartitions(HostedReplicas& replicas, SharePartitionHost& host, std::size_t session_slots);
  ~SharePartitions();

  ShareSessions& sessions() { return sessions_; }
  ShareGroupSettings settings_of(std::string_view group_id) const;

  // Acquires records from the partitions of a session, in the order of its turn.  Waits until there are min_bytes,
  // until every partition has an error, or until the deadline.  The results are the items of `fetch`.
  Task<void> fetch(const ShareFetchQuery& query, SessionFetch& fetch, FetchCancellation& cancellation);

  // Applies the acknowledgements of the items without an error, and returns when they are durable.
  Task<void> acknowledge(const ShareSessionRequest& member, const DeliveryRules& rules,
                         std::vector<AcknowledgeItem>& items);

  // Returns when the records are released.  Their state is written in the background.
  Task<void> clean_up(SessionCleanup cleanup);

  // Ends the sessions of a connection that has no request in progress.
  Task<void> connection_closed(std::uint64_t connection_id) {
    return clean_up(sessions_.connection_closed(connection_id));
  }

  // Removes all sessions and share partitions when share.version is lowered to 0.
  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

  // Closes all share partitions.  Fetches fail with NOT_LEADER_OR_FOLLOWER from now on.
  Task<void> stop();
  // Waits for the background tasks.  Called after the last request.
  Task<void> close();

 private:
  class OnShard;

  template <class F>
  Task<void> on_every_shard(F function);
  Task<void> acquire(ShareFetchRound& round, const std::vector<ShareFetchItem*>& items);
  Task<void> acquire_just_appended(ShareFetchRound& round, SessionFetch& fetch,
                                   const std::vector<ShareFetchItem*>& visited);
  Task<void> run(ShareFetchRound& round, const std::vector<ShareFetchItem*>& items);
  Task<bool> has_min_bytes(const ShareFetchQuery& query, const std::vector<ShareFetchItem*>& items);
  Task<void> acknowledge_one(const ShareSessionRequest& member, const DeliveryRules& rules, AcknowledgeItem& item);

  HostedReplicas& replicas_;
  SharePartitionHost& host_;
  ShareSessions sessions_;
  std::vector<std::unique_ptr<OnShard>> on_shards_;
};

}  // namespace muir::server
