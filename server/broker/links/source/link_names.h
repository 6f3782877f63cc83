#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "server/broker/links/source/link_settings.h"
#include "server/metadata/links/link_record.h"

namespace muir::server {

class LinkContext;
class Tenant;
class TenantSet;
class TopicIdCipher;

// Decides which names of the source belong to a link, and translates them to the stored names here.  The result always
// begins with the link's prefix.  An object and its copies are used on one shard.
class LinkNames {
 public:
  // Fails if the link's tenant does not exist.
  static LinkResult<LinkNames> of(LinkContext& context, const LinkRecord& link);

  LinkNames() = default;  // A whole cluster, without filters.
  // Without a `cipher`, topic ids stay as they are.
  LinkNames(const LinkRecord& link, const LinkSettings& settings, std::shared_ptr<TopicIdCipher> cipher = nullptr);

  // These take a name as the source sends it, and return nothing if it is not in the scope.
  std::optional<std::string> topic(std::string_view source) const;
  std::optional<std::string> group(std::string_view source) const;
  std::optional<std::string> transactional_id(std::string_view source) const;
  std::optional<std::string> renamed(std::string_view source) const;  // Ignores the filters.
  Uuid topic_id(const Uuid& source) const;                            // Zero stays zero.

  // These take a stored name of this cluster.
  bool has_topic(std::string_view stored) const;
  bool has_group(std::string_view stored) const;
  bool has_transactional_id(std::string_view stored) const;
  std::string to_source(std::string_view stored) const;  // `stored` has the prefix.

  // Leaves out the names of the tenant with this prefix.
  void exclude_tenant(std::string prefix) { excluded_.insert(std::move(prefix)); }
  bool is_of_excluded_tenant(std::string_view name) const;
  // For a link of all tenants: leaves out those of this cluster that it has not copied.
  void exclude_own_tenants(const LinkContext& context, const LinkRecord& link);

  // These are true if only topics have a filter.  The link then has to find out which groups or ids belong to them.
  bool infers_groups() const { return !topics_.matches_all() && !groups_.lists_included(); }
  bool infers_transactional_ids() const { return !topics_.matches_all() && !transactional_ids_.lists_included(); }
  bool lists_topics() const { return topics_.lists_included(); }

  const std::string& prefix() const { return prefix_; }
  const std::string& source_prefix() const { return source_prefix_; }

 private:
  std::string prefix_;
  std::string source_prefix_;
  LinkFilter topics_;
  LinkFilter groups_;
  LinkFilter transactional_ids_;
  std::set<std::string, std::less<>> excluded_;
  std::shared_ptr<TopicIdCipher> cipher_;
  std::shared_ptr<const TenantSet> tenants_;  // A link without a prefix leaves their names alone.  May be null.
};

// Returns null for a link without a tenant, and for a tenant that moves and does not exist here yet.
LinkResult<std::shared_ptr<const Tenant>> find_link_tenant(LinkContext& context, const LinkSettings& settings);

// Returns whether a topic holds the state of the brokers themselves.  No link copies it.
bool is_never_copied(std::string_view topic);

}  // namespace muir::server
