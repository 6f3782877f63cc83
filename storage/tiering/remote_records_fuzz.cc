// Applies values of __remote_log_metadata, and makes each decision about the resulting segments.
#include <algorithm>

#include "storage/tiering/remote_expiry.h"
#include "storage/tiering/remote_records.h"

namespace muir::storage {
namespace {

// The input is laid over valid records, which a fuzzer would take long to find.
RemoteSegments segments_from(ByteView input) {
  RemoteSegments segments;
  for (int i = 0; i < 4; ++i) {
    RemoteRecord record{{"t", kZeroUuid, PartitionId{0}},
                        {.id = Uuid::from_halves(1, static_cast<std::uint64_t>(i)),
                         .start_offset = Offset{10 * i},
                         .last_offset = Offset{10 * i + 9},
                         .size_bytes = 100,
                         .epochs = {{Epoch{i}, Offset{10 * i}}, {Epoch{i + 1}, Offset{10 * i + 5}}}}};
    OwnedBytes value = encode_remote_record(record);
    for (std::size_t at = 0; at + 3 <= input.size(); at += 3) {
      if (std::to_integer<int>(input[at]) % 4 == i)
        value[std::to_integer<std::size_t>(input[at + 1]) % value.size()] = input[at + 2];
    }
    auto decoded = decode_remote_record(value);
    if (!decoded) continue;
    segments.apply(decoded->segment);
    decoded->segment.state = RemoteState::copy_finished;
    segments.apply(decoded->segment);
  }
  return segments;
}

void decide(ByteView input) {
  if (const auto record = decode_remote_record(input))
    CHECK(decode_remote_record(encode_remote_record(*record)) == record);
  const RemoteSegments segments = segments_from(input);
  LogHistory history{Offset{2}, Offset{30}, Offset{50}, {{Epoch{3}, Offset{30}}, {Epoch{4}, Offset{35}}}};
  complete_epochs(segments, history);
  const Offset uploaded_end = uploaded_end_of(segments, history);
  CHECK(uploaded_end <= history.log_end);
  piece_by_time(segments, history, history.log_start, 0);
  next_piece_with_aborts(segments, history, history.log_start);
  const ExpiryPlan plan = plan_expiry(segments, history, {.retention_bytes = 150, .uploaded_end = uploaded_end});
  CHECK(history.log_start <= plan.log_start && plan.log_start <= std::max(uploaded_end, history.local_start));
}

}  // namespace
}  // namespace muir::storage

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  muir::storage::decide({reinterpret_cast<const std::byte*>(data), size});
  return 0;
}
