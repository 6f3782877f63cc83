#pragma once

#include <string>

#include "server/broker/client/topic_replay.h"
#include "server/broker/links/mirror/mirror_pass.h"

namespace muir::server {

// The records of one tenant in the topic __muir_tenants of the source.  Pure.  Secret.
class MovedRecords final : public ReplayTable {
 public:
  static constexpr std::size_t kBytesMax = 16 << 20;

  explicit MovedRecords(std::string tenant) : tenant_(std::move(tenant)) {}

  // Fails with INVALID_RECORD and a sentence for the operator.
  CallResult<> apply(std::string_view key_text, std::optional<ByteView> value) override;
  void reset() override { *this = MovedRecords(tenant_); }

  const std::string& tenant() const { return tenant_; }
  const ConfigMap& settings() const { return settings_; }
  const ConfigMap& access() const { return access_; }  // As TenantTable::Entry::access_records.

 private:
  std::string tenant_;
  ConfigMap settings_;
  ConfigMap access_;
  std::size_t bytes_ = 0;
};

// Follows a tenant of another Muir, and gives the tenant of the same name here its secret, settings, users, ACLs and
// quotas.  Owner: a mirror, or the creation of a link.
class MovingTenant {
 public:
  explicit MovingTenant(std::string name);
  MovingTenant(const MovingTenant&) = delete;
  MovingTenant& operator=(const MovingTenant&) = delete;

  // Reads up to the present end.  Fails if the source has no such tenant, or is deleting it.
  Task<LinkResult<>> read(SourceCluster& source);

  // Creates the tenant here or changes its settings, and returns its prefix.  The settings that say where clients reach
  // it are copied only once, so that the operator can change them.
  Task<LinkResult<std::string>> store_settings(LinkContext& context, bool is_dry);

  Task<LinkResult<>> store_access(MirrorPass& pass);

  // Reports the addresses that the operator may have to change here.
  void report_addresses(MirrorPass& pass) const;

 private:
  MovedRecords records_;
  TopicReplay replay_;
};

}  // namespace muir::server
