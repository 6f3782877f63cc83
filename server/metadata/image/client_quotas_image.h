#pragma once

#include <map>
#include <optional>
#include <string>

#include "server/metadata/image/bucket_map.h"
#include "wire/base/result.h"
#include "wire/schema/client_quota_record.h"

namespace muir::server {

struct MetadataChanges;

// Identifies the clients of a quota: entity type (user, client-id, ip) to name, or to nullopt for the default
// (KIP-546).
using ClientQuotaEntity = std::map<std::string, std::optional<std::string>>;

// Maps quota keys (producer_byte_rate, ...) to limits.
using ClientQuotas = std::map<std::string, double, std::less<>>;

// All client quotas of the cluster.
class ClientQuotasImage {
 public:
  const BucketMap<ClientQuotaEntity, Cow<ClientQuotas>>& all() const { return quotas_; }

  // Fails with MetadataErrc::invalid_value for an empty entity.
  Result<> apply(const wire::ClientQuotaRecord& record, MetadataChanges& changes);

  bool operator==(const ClientQuotasImage&) const = default;

 private:
  BucketMap<ClientQuotaEntity, Cow<ClientQuotas>> quotas_;
};

}  // namespace muir::server
