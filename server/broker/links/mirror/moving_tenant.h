#pragma once

#include <string>

#include "server/broker/links/mirror/mirror_pass.h"

namespace muir::server {

// The records of one tenant in the topic __muir_tenants of the source.  Pure.  Secret.
class MovedRecords {
 public:
  static constexpr std::size_t kBytesMax = 16 << 20;

  explicit MovedRecords(std::string tenant) : tenant_(std::move(tenant)) {}

  // Applies the whole batches of a Fetch response.
  LinkResult<> apply(ByteView batches);

  const std::string& tenant() const { return tenant_; }
  std::int64_t end() const { return end_; }
  const ConfigMap& settings() const { return settings_; }
  const ConfigMap& access() const { return access_; }  // As TenantTable::Entry::access_records.

 private:
  LinkResult<> apply_record(std::string_view key_text, std::optional<ByteView> value);

  std::string tenant_;
  std::int64_t end_ = 0;
  ConfigMap settings_;
  ConfigMap access_;
  std::size_t bytes_ = 0;
};

// Follows a tenant of another Muir, and gives the tenant of the same name here its secret, settings, users, ACLs and
// quotas.  Owner: a mirror, or the creation of a link.
class MovingTenant {
 public:
  explicit MovingTenant(std::string name) : records_(std::move(name)) {}

  // Reads up to the present end.  Fails if the source has no such tenant, or is deleting it.
  Task<LinkResult<>> read(SourceCluster& source);

  // Creates the tenant here or changes its settings, and returns its prefix.  The settings that say where clients reach
  // it are copied only once, so that the operator can change them.
  Task<LinkResult<std::string>> store_settings(LinkContext& context, bool is_dry);

  Task<LinkResult<>> store_access(MirrorPass& pass);

  // Reports the addresses that the operator may have to change here.
  void report_addresses(MirrorPass& pass) const;

 private:
  Task<LinkResult<>> fetch(SourceCluster& source);

  MovedRecords records_;
  Uuid topic_id_;
  Instant last_read_{};
};

}  // namespace muir::server
