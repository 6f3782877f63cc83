// What a broker pays to look at every record of a batch.
#include <random>

#include <benchmark/benchmark.h>

#include "wire/record/batch_builder.h"
#include "wire/record/record.h"
#include "wire/record/record_summary.h"

namespace muir::wire {
namespace {

OwnedBytes batch_of_64_kib(std::size_t value_bytes) {
  const OwnedBytes value(value_bytes, std::byte{7});
  BatchBuilder builder({});
  while (builder.size_bytes() < 64 * 1024) {
    if (!builder.append({.timestamp = 0, .key = {}, .value = value, .headers = {}})) break;
  }
  return *builder.build();
}

// Records with keys and a header, whose values have between half and all of `value_bytes`.
OwnedBytes mixed_batch_of_64_kib(std::size_t value_bytes) {
  const OwnedBytes bytes(value_bytes + 16, std::byte{7});
  const RecordHeader header{"trace", ByteView(bytes).first(16)};
  std::minstd_rand random(value_bytes);
  BatchBuilder builder({});
  for (std::int64_t count = 0; builder.size_bytes() < 64 * 1024; ++count) {
    const ByteView value = ByteView(bytes).first(value_bytes - random() % (value_bytes / 2));
    if (!builder.append({count / 50, ByteView(bytes).first(4 + random() % 8), value, std::span(&header, 1)})) break;
  }
  return *builder.build();
}

void walk_records(benchmark::State& state) {
  const OwnedBytes bytes = batch_of_64_kib(static_cast<std::size_t>(state.range(0)));
  const auto batch = BatchView::parse(bytes);
  for (auto _ : state) {
    RecordReader reader(*batch, batch->records());
    RecordView record;
    while (reader.has_next()) {
      if (!reader.next(record)) return state.SkipWithError("the records are bad");
      benchmark::DoNotOptimize(record);
    }
  }
  state.SetItemsProcessed(state.iterations() * batch->record_count());
}
BENCHMARK(walk_records)->Arg(10)->Arg(100)->Arg(1024);

template <auto make_batch>
void summarize(benchmark::State& state) {
  const OwnedBytes bytes = make_batch(static_cast<std::size_t>(state.range(0)));
  const auto batch = BatchView::parse(bytes);
  for (auto _ : state) {
    auto found = summarize_records(*batch);
    if (!found) return state.SkipWithError("the records are bad");
    benchmark::DoNotOptimize(found);
  }
  state.SetItemsProcessed(state.iterations() * batch->record_count());
}
BENCHMARK(summarize<batch_of_64_kib>)->Name("summarize")->Arg(10)->Arg(100)->Arg(1024);
BENCHMARK(summarize<mixed_batch_of_64_kib>)->Name("summarize_mixed")->Arg(10)->Arg(100)->Arg(1024);

}  // namespace
}  // namespace muir::wire
