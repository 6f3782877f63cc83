#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "server/broker/links/context/link_context.h"
#include "server/broker/links/import/group_plan.h"
#include "server/broker/links/source/link_names.h"
#include "server/broker/links/state/linked_state.h"

namespace muir::server {

// The internal topics of this cluster.  One that does not exist is null.
struct CoordinatorTopics {
  explicit CoordinatorTopics(MetadataImagePtr from);

  MetadataImagePtr image;
  const TopicImage* offsets;
  const TopicImage* transactions;
  const TopicImage* shares;
};

using TransactionalIds = std::optional<std::set<std::string>>;  // Missing: all that the filters include.

// A part of a link in which no two producers have the same id.  A link of all tenants has one for each tenant with a
// salt, and one for the rest.
struct ImportScope {
  bool has_group(std::string_view id) const { return id.starts_with(link.prefix) && names.has_group(id); }
  bool has_transactional_id(const std::string& id) const {
    return id.starts_with(link.prefix) && names.has_transactional_id(id) && (!ids || ids->contains(id));
  }

  LinkRecord link;  // With the prefix of this part.
  LinkNames names;
  CopySurvey survey;  // It lists producers.
  bool is_failover = false;
  TransactionalIds ids;
};

// The decisions about the whole state of a link.  Each step of a promotion makes them again, with the same result.
class ImportPlan {
 public:
  // `state` and `scope` outlive this object.
  ImportPlan(const LinkContext& context, const LinkedState& state, const ImportScope& scope);
  ImportPlan(const ImportPlan&) = delete;
  ImportPlan& operator=(const ImportPlan&) = delete;

  const CoordinatorTopics& topics() const { return topics_; }
  const CopyIndex& copies() const { return copies_; }
  const TransactionPlan& transactions() const { return transactions_; }

  // Returns each group of the link once, and then nullopt.
  std::optional<PlannedGroup> next_group();

 private:
  std::optional<PlannedGroup> plan_if_own(const std::string& id, PlannedGroup group) const;

  const LinkedState& state_;
  const ImportScope& scope_;
  const CoordinatorTopics topics_;
  const CopyIndex copies_;
  TransactionPlan transactions_;
  std::optional<std::map<std::string, PlannedGroup>> unplanned_;  // They have only their share states.
};

// Returns the share states of a group as an entry for each partition of __share_group_state.
std::vector<ImportEntry> share_entries_of(const PlannedGroup& group, const TopicImage& topic);

// Compares a plan with the coordinators of this cluster.  A conflict or a limit is a final error, with names.  The
// internal topics that the plan needs exist.
Task<LinkResult<>> find_import_conflicts(LinkContext& context, const LinkRecord& link, ImportPlan& plan);

}  // namespace muir::server
