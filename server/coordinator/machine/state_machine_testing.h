#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

#include "server/coordinator/machine/state_machine.h"
#include "wire/base/check.h"

// Steps that the fuzzers of state machines share.
namespace muir::server::testing {

// Removes a length byte from `input`, and returns up to that many of the following bytes, which it removes too.
inline ByteView take_piece(ByteView& input) {
  if (input.empty()) return {};
  const auto size = std::min(std::to_integer<std::size_t>(input[0]), input.size() - 1);
  const ByteView taken = input.subspan(1, size);
  input = input.subspan(1 + size);
  return taken;
}

// Cuts `input` into records, tombstones and ends of transactions, and replays them as a log that is loaded.
inline void replay_any_bytes(StateMachine& machine, ByteView input) {
  for (std::int64_t offset = 0; !input.empty(); ++offset) {
    const auto flags = std::to_integer<unsigned>(input[0]);
    input = input.subspan(1);
    const ProducerId producer = flags % 4 == 1 ? ProducerId(1) : kNoProducerId;
    const ByteView key = take_piece(input);
    ReplayedRecord record{Offset(offset), producer, key, std::nullopt};
    if (flags % 8 < 6) record.value = take_piece(input);
    static_cast<void>(machine.replay(record, false));
    if (flags % 16 == 7) machine.replay_end_of_transaction(ProducerId(1), flags > 127);
  }
}

// Checks that the machine can read the records that it has written.
inline void replay_own_records(StateMachine& machine, const std::vector<CoordinatorRecord>& records) {
  for (const CoordinatorRecord& record : records) {
    ReplayedRecord replayed{Offset(0), kNoProducerId, record.key, std::nullopt};
    if (record.value) replayed.value = ByteView(*record.value);
    CHECK(machine.replay(replayed, true));
  }
}

}  // namespace muir::server::testing
