#pragma once

#include <set>
#include <string>

#include "server/kraft/controller/configs/retention_settings.h"
#include "server/kraft/controller/state/record_batch.h"

namespace muir::server {

// The changes of settings in one request, with their effect on protections and on the notes about removed records.
// Lives for one decision.
class RetentionChanges {
 public:
  explicit RetentionChanges(const DecideContext& context) : context_(context), before_(context), after_(context) {}

  // Adds a change, unless it removes records of a protected topic, alone or with the earlier ones.
  ApiError admit(const ConfigChange& change);
  // Adds the defaults that a broker has found in its file.  Nothing can reject those.
  void admit_file(NodeId broker, const DynamicConfigs& defaults);

  // Notes the topics whose retention becomes lower.  If they are many, continue_notes_of_defaults() adds the rest.
  void write_notes(const std::string& user, RecordBatch& records) const;

 private:
  const DecideContext& context_;
  const RetentionSettings before_;
  RetentionSettings after_;
  std::set<Uuid> changed_topics_;
  bool has_changed_defaults_ = false;
};

// Notes some more of the topics whose default retention was lowered.
void continue_notes_of_defaults(const DecideContext& context, RecordBatch& records);

}  // namespace muir::server
