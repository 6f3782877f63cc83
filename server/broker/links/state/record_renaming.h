#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "server/broker/links/source/link_names.h"
#include "server/broker/links/state/state_entry.h"
#include "server/coordinator/transaction/transaction_metadata.h"
#include "wire/record/record.h"

namespace muir::server {

inline constexpr std::size_t kStateValueBytesMax = 8 << 20;

// Returns what a record of an internal topic of the source changes in the table, with the names and ids that the same
// requests would have stored here.  Returns nothing for a record outside the link's scope, or of an unknown type.
// `transaction` has no id unless the batch is transactional.  The bytes are not trusted.
std::optional<StateChange> rename_state_record(const LinkNames& names, FollowedTopic topic,
                                               const wire::RecordView& record, ProducerIdAndEpoch transaction = {});

// Returns the entry that notes an offset of a group of the link in a topic that it does not copy.
std::optional<StateChange> other_offset_of(const LinkNames& names, const wire::RecordView& record);

// A Muir source stores the pending offsets of an imported tenant under an alias: salted_producer_id().
inline constexpr std::int64_t kProducerAliasBit = std::int64_t{1} << 62;
inline bool is_producer_alias(std::int64_t id) { return id >= kProducerAliasBit; }

// Puts the producer's own id into a pending offset.  Other changes stay as they are, and all do if `salt` is zero.
void undo_producer_alias(StateChange& change, std::int64_t salt);

}  // namespace muir::server
