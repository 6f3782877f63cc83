#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "server/broker/share/session_partitions.h"
#include "server/replica/directories/topic_id_partition.h"
#include "server/tenancy/tenant/state_budget.h"
#include "wire/codec/error_code.h"

namespace muir::server {

inline constexpr std::int32_t kInitialShareEpoch = 0;  // Opens a session.
inline constexpr std::int32_t kFinalShareEpoch = -1;   // Closes it.

// The session that a request names, and where the request comes from.
struct ShareSessionRequest {
  std::string_view group_id;
  std::string_view member_id;
  std::int32_t epoch = kInitialShareEpoch;
  std::uint64_t connection_id = 0;
  std::string_view tenant;        // Empty for a client without one.
  const Tenant* payer = nullptr;  // The same tenant.  The session counts for its state.
};

// The work for the share partitions after sessions have ended or have lost partitions.
struct SessionCleanup {
  // Partitions that have left a session.
  struct Member {
    std::string group_id;
    std::string member_id;
    std::shared_ptr<SessionPartitions> session;
    std::vector<PartitionKey> partitions;
    bool keeps_records = false;  // False: the session has ended, so its records are released.
  };

  std::vector<Member> members;
  std::vector<std::string> unused_groups;  // They have no session on this broker, so their state is unloaded.
};

// The share sessions of a broker (KIP-932): the partitions that each member fetches, and the epoch of its next request.
// A session ends with its final request or with the connection that has opened it.
//
// When all slots are taken, no session is opened, unless another tenant has at least two sessions more: it loses one.
// A session also ends if its tenant has no room for its partitions.
// Owner: SharePartitions.  Any shard may call it, because a member may use several connections.
class ShareSessions {
 public:
  static constexpr std::size_t kPartitionsMax = 10'000;  // Of one session.

  struct Outcome {
    wire::ErrorCode error = wire::ErrorCode::NONE;
    std::shared_ptr<SessionPartitions> partitions;  // Null after an error, and with the final epoch.
    SessionPartitions::Turn turn;
    SessionCleanup cleanup;
  };

  // `replicas` outlives this object.  `slots`: group.share.max.share.sessions.
  ShareSessions(const HostedReplicas& replicas, std::size_t slots) : replicas_(replicas), slots_(slots) {}

  // Opens or continues a session for a ShareFetch.  Fails with SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH,
  // SHARE_SESSION_LIMIT_REACHED, and with INVALID_REQUEST above kPartitionsMax.  With the final epoch it only checks.
  Outcome begin_fetch(const ShareSessionRequest& request, std::span<const SessionPartition> added,
                      std::span<const PartitionKey> forgotten, ShareAccess access);

  // Continues a session for a ShareAcknowledge, which cannot open one.  With the final epoch it only checks.
  wire::ErrorCode begin_acknowledge(const ShareSessionRequest& request);

  SessionCleanup close(const ShareSessionRequest& request);
  SessionCleanup connection_closed(std::uint64_t connection_id);
  void clear();

  bool has_group(std::string_view group_id) const;

  struct Usage {
    std::size_t sessions = 0;
    std::size_t partitions = 0;
  };
  Usage usage() const;

 private:
  struct Session {
    std::int32_t epoch = kInitialShareEpoch + 1;
    std::uint64_t connection_id = 0;
    std::string tenant;
    StateCharge charge;
    std::shared_ptr<SessionPartitions> partitions;
  };
  using Sessions = std::map<std::pair<std::string, std::string>, Session>;  // By group and member.

  Sessions::iterator find(const ShareSessionRequest& request);
  Sessions::iterator open(const ShareSessionRequest& request, SessionCleanup& cleanup);
  wire::ErrorCode advance(Sessions::iterator session, std::int32_t epoch);
  bool make_room(std::string_view tenant, SessionCleanup& cleanup);
  Sessions::iterator end(Sessions::iterator session, SessionCleanup& cleanup);
  void note_use(const ShareSessionRequest& request, SessionCleanup& cleanup);
  void check_unused(std::string group_id, SessionCleanup& cleanup) const;
  bool has_session_of(const std::string& group_id) const;

  const HostedReplicas& replicas_;
  const std::size_t slots_;
  mutable std::mutex mutex_;
  Sessions sessions_;
  // As in Kafka, the state of a group stays loaded after its last session until that connection closes.
  std::unordered_map<std::uint64_t, std::string> last_group_of_connection_;
};

}  // namespace muir::server
