#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "server/metadata/image/mutation_quota.h"
#include "server/request/request_context.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/quota/quota_limits.h"
#include "server/tenancy/quota/quota_sensor.h"

namespace muir::server {

// The mutation quota of one request (KIP-599).  Since version `strict_since` of the API, changes beyond the quota are
// refused.  Clients of older versions do not know THROTTLING_QUOTA_EXCEEDED: their changes are made, and they are
// throttled.  Lives as long as the request.  charge() is called on the controller's thread, all other functions on the
// request's shard.
class RequestMutations final : public MutationQuota {
 public:
  RequestMutations(RequestContext& ctx, std::int16_t strict_since);

  bool charge(std::int64_t partitions) override;

  // Returns for how many milliseconds from `now` on the client is throttled.  Called when the controller has finished.
  std::int64_t throttle_ms(Instant now) const;

 private:
  std::shared_ptr<QuotaScope> scope_;
  std::optional<QuotaLimits::Limit> limit_;  // Nullopt: the client has no limit.
  QuotaSensor::Mode mode_;
  std::int64_t throttle_ms_ = 0;
  Instant charged_at_{};
};

}  // namespace muir::server
