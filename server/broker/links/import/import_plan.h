#pragma once

#include <map>
#include <optional>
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

// The decisions about the whole state of a link.  Each step of a promotion makes them again, with the same result.
class ImportPlan {
 public:
  // `state` and `survey` outlive this object.
  ImportPlan(const LinkContext& context, const LinkRecord& link, const LinkedState& state, const CopySurvey& survey,
             bool is_failover);
  ImportPlan(const ImportPlan&) = delete;
  ImportPlan& operator=(const ImportPlan&) = delete;

  const CoordinatorTopics& topics() const { return topics_; }
  const CopyIndex& copies() const { return copies_; }
  const TransactionPlan& transactions() const { return transactions_; }

  // Returns each group once, and then nullopt.
  std::optional<PlannedGroup> next_group();

 private:
  const LinkedState& state_;
  LinkNames names_;
  const CoordinatorTopics topics_;
  const CopyIndex copies_;
  TransactionPlan transactions_;
  std::optional<std::map<std::string, PlannedGroup>> unplanned_;  // They have only their share states.
};

// Returns the share states of a group as an entry for each partition of __share_group_state.
std::vector<ImportEntry> share_entries_of(const PlannedGroup& group, const TopicImage& topic);

}  // namespace muir::server
