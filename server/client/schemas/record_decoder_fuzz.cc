// Any bytes as an internal record, or for a chosen decoder: the result is an error or JSON.
#include <fuzzer/FuzzedDataProvider.h>

#include "server/client/schemas/internal_records.h"
#include "server/client/schemas/record_decoder.h"
#include "wire/codec/json_members.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir;
  using namespace muir::server;
  FuzzedDataProvider input(data, size);
  const auto choice = static_cast<RecordDecoder::Choice>(input.ConsumeIntegralInRange(0, 4));
  using namespace internal_records;
  const RecordDecoder decoder(input.PickValueInArray({kOffsets, kTransactions, kShareState, kRemoteLog}), nullptr,
                              choice);
  const std::string key = '\0' + input.ConsumeRandomLengthString(), value = input.ConsumeRemainingBytesAsString();
  const wire::RecordView record{.key = as_bytes(key), .value = as_bytes(value)};
  for (const DecodedField& decoded : {decoder.key(record), decoder.value(record)})
    CHECK(!decoded.is_decoded() || !json_members::parse_or_null(decoded.json).is_null());
  return 0;
}
