#pragma once

#include <string>

#include "server/broker/client/topic_replay.h"
#include "server/broker/links/mirror/item_mirror.h"
#include "server/broker/links/mirror/mirror_pass.h"
#include "server/broker/tenants/tenant_records.h"

namespace muir::server {

// The settings, users, ACLs and quotas of a tenant at the source.  Secret.
struct MovedTenant {
  bool exists() const;

  ConfigMap settings;
  ConfigMap access;                                        // As TenantTable::Entry::access_records.
  std::map<std::string, UsageFigures, std::less<>> usage;  // Only the totals, by node id.
};

// The records of one tenant, or of all, in the topic __muir_tenants of the source.  Pure.
class MovedRecords final : public ReplayTable {
 public:
  static constexpr std::size_t kBytesMax = 16 << 20;
  static constexpr std::size_t kBytesOfAllMax = 1 << 30;

  explicit MovedRecords(std::string tenant) : tenant_(std::move(tenant)) {}  // Empty: all.

  // Fails with INVALID_RECORD and a sentence for the operator.
  CallResult<> apply(std::string_view key_text, std::optional<ByteView> value) override;
  void reset() override { *this = MovedRecords(tenant_); }

  const std::string& tenant() const { return tenant_; }
  const std::map<std::string, MovedTenant>& all() const { return all_; }
  const MovedTenant* find(const std::string& name) const;  // Null unless it exists.

 private:
  CallResult<> apply_usage(const TenantKey& key, std::optional<ByteView> value);

  std::string tenant_;
  std::map<std::string, MovedTenant> all_;
  std::size_t bytes_ = 0;
};

// Follows one or all tenants of another Muir, and gives those of the same names here their secrets, settings, users,
// ACLs, quotas and totals of usage.  The settings that say where clients reach a tenant are copied only once, so that
// the operator can change them.  Owner: a mirror, or the creation of a link.
class MovingTenant {
 public:
  explicit MovingTenant(std::string name);  // Empty: all.
  MovingTenant(const MovingTenant&) = delete;
  MovingTenant& operator=(const MovingTenant&) = delete;

  // Reads up to the present end.  Fails if the source lacks the one tenant, or is deleting it.
  Task<LinkResult<>> read(SourceCluster& source);

  // Creates the one tenant here or changes its settings, and returns its prefix.
  Task<LinkResult<std::string>> create(LinkContext& context, bool is_dry);

  // Updates `tenant` of the pass, or excludes from its names the tenants that cannot be copied.
  Task<LinkResult<>> mirror(MirrorPass& pass);

 private:
  Task<LinkResult<>> mirror_one(MirrorPass& pass);
  Task<LinkResult<>> mirror_all(MirrorPass& pass);
  Task<LinkResult<>> follow_usage(MirrorPass& pass);
  Task<LinkResult<>> end_deleted(MirrorPass& pass);

  MovedRecords records_;
  TopicReplay replay_;
};

}  // namespace muir::server
