#pragma once

#include "server/registry/batch_check.h"
#include "server/request/request_context.h"
#include "storage/log/batches/record_rejection.h"
#include "storage/log/producers/leader_append.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// Checks the batches of one Produce request against the registries of their topics' owners.
class SchemaValidation {
 public:
  explicit SchemaValidation(RequestContext& ctx) : ctx_(ctx) {}

  // Returns NONE, or INVALID_RECORD with the records in `rejection`, or a retriable error if the registry cannot be
  // read.
  Task<wire::ErrorCode> check(const TopicImage& topic, const ValidationRules& rules, storage::LeaderAppend& append,
                              storage::RecordRejection& rejection);

 private:
  Task<void> run(const BatchCheck& wanted, ByteView batch, BatchVerdict& verdict);
  Task<void> refresh(bool needs_fresh);

  RequestContext& ctx_;
  std::string registry_;  // The rest is about this topic.  A request waits for it at most twice.
  RegistryViewPtr view_;
  bool has_refreshed_ = false;
  std::string failure_;
};

}  // namespace muir::server
