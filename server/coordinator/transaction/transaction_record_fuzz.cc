// Replays random bytes as a value of __transaction_state.  It is accepted or refused, and the machine can continue from
// every state that it accepts.
#include "server/coordinator/transaction/transaction_record.h"
#include "server/coordinator/transaction/transaction_testing.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir;
  using namespace muir::server;
  constexpr std::string_view kId = TransactionTestHarness::kId;
  const ByteView input(reinterpret_cast<const std::byte*>(data), size);
  CoordinatorRecord record = transaction_tombstone(kId);
  record.value.emplace(input.begin(), input.end());
  if (!parse_transaction_record(record.key, input)) return 0;

  TransactionTestHarness harness;
  harness.log.push_back(std::move(record));
  harness.restart();
  const TransactionalProducer who{kId, harness.metadata().producer, TransactionVersion::v2};
  harness.advance(std::chrono::seconds(10));
  harness.add(who);
  harness.end(who, true);
  harness.complete_all();
  harness.init(who.producer);
  return 0;
}
