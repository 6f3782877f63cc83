#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "server/replica/fetching/fetch_session_cache.h"
#include "server/replica/fetching/fetched_partition.h"
#include "wire/base/result.h"

namespace muir::server {

// What a Fetch request says about its session.  Before version 7 there is none: id 0, final epoch.
struct FetchSessionRequest {
  FetchSessionId session_id = kNoFetchSession;
  std::int32_t session_epoch = kFinalFetchEpoch;
  bool uses_topic_ids = false;  // Version 13 and later.
  bool from_follower = false;
  std::vector<FetchPartition> partitions;
  std::vector<FetchTarget> forgotten;
  std::string_view tenant{};      // The name of the client's tenant, or empty.  It outlives the request.
  const Tenant* payer = nullptr;  // The same tenant.  The session counts for its state.
  FetchView view{};
};

// One Fetch request between its session's old state and its new one.  Used on the shard of the session.
class FetchContext {
 public:
  // Fails with fetch_session_id_not_found, invalid_fetch_session_epoch or fetch_session_topic_id_error: the answer is
  // that error, session id 0 and no topics.
  static Result<FetchContext> begin(FetchSessionCache& cache, FetchSessionRequest request,
                                    const TopicNameOf& topic_name_of, Instant now);

  // The partitions to read first, in order: those of the request, and the other active ones of its session.
  const std::vector<FetchPartition>& partitions() const { return partitions_; }
  bool has_idle_partitions() const { return has_idle_partitions_; }
  // Returns whether later requests will use the watches of this one.
  bool has_session() const { return kind_ != Kind::sessionless; }
  // Returns whether a later request of the session has begun.
  bool is_overtaken() const { return kind_ == Kind::incremental && session_->epoch() != epoch_after_; }

  // Returns the watches that the last request of the session has left, or else new ones.
  FetchWatches& watches(WatchHomes& homes);
  // The partitions that the request has removed from its session.  Their watches have to be removed too.
  const std::vector<FetchSlotId>& forgotten() const { return forgotten_; }
  // Returns a partition that has moved and makes it active, or null if the session has forgotten it.
  const FetchPartition* wake(FetchSlotId slot);

  // Which of `answers` the client would be told by end(), which changes nothing yet.
  std::vector<const FetchedPartition*> told(const std::vector<FetchedPartition>& answers) const;

  struct End {
    Error error;  // invalid_fetch_session_epoch: a request of the same session overtook this one.
    FetchSessionId session_id = kNoFetchSession;
  };
  // Opens the session if one was asked for and there is room, and leaves out of `answers` what the client knows.
  // With an error, `answers` is empty.
  End end(FetchSessionCache& cache, std::vector<FetchedPartition>& answers, Instant now);

  // Instead of end(), when the answer will be empty: no session is opened, and an open one does not take note.
  End end_untold();

 private:
  enum class Kind { sessionless, full, incremental };

  void take_partitions(std::vector<FetchPartition> partitions);
  void resume(std::shared_ptr<FetchSession> session, const TopicNameOf& topic_name_of);
  bool try_charge(StateCharge& charge, std::size_t partition_bytes, FetchSessionCache& cache, Instant now) const;

  Kind kind_ = Kind::sessionless;
  bool uses_topic_ids_ = false;
  bool from_follower_ = false;
  std::string_view tenant_;
  const Tenant* payer_ = nullptr;
  std::int32_t epoch_after_ = 0;  // What the session's epoch must still be at the end.
  std::shared_ptr<FetchSession> session_;
  std::vector<FetchPartition> partitions_;
  std::vector<FetchSlotId> forgotten_;
  bool has_idle_partitions_ = false;
  FetchView view_;
  std::unique_ptr<FetchWatches> watches_;
};

}  // namespace muir::server
