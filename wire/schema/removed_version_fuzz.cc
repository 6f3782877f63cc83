// The versions that Kafka 4.0 has removed.  The first byte chooses a message and a version, and the rest is its body.
// Whatever decodes must encode to as many bytes, and decode to the same message again.

#include <utility>
#include <vector>

#include "wire/base/check.h"
#include "wire/codec/any_message.h"
#include "wire/codec/interpreter.h"
#include "wire/codec/reader.h"
#include "wire/codec/version_codec.h"
#include "wire/codec/writer.h"
#include "wire/schema/registry.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir::wire;
  static const auto choices = [] {
    std::vector<std::pair<const MessageTable*, std::int16_t>> all;
    for (const MessageTable* table : all_messages()) {
      for (std::int16_t version = versions_with_removed(*table).min; version < table->versions.min; ++version)
        all.emplace_back(table, version);
    }
    return all;
  }();
  if (size == 0) return 0;
  const auto [table, version] = choices[data[0] % choices.size()];
  const muir::ByteView body(reinterpret_cast<const std::byte*>(data + 1), size - 1);
  AnyMessage message(*table), again(*table);
  VersionCodec codec(version);
  Reader reader(body);
  if (!codec.decode(*table, reader, message.get())) return 0;
  Writer writer;
  const auto encoded = codec.encode(*table, writer, message.get());
  CHECK(encoded && writer.size() == body.size() - reader.remaining());
  Reader second(writer.bytes());
  const auto decoded = VersionCodec(version).decode(*table, second, again.get());
  CHECK(decoded && detail::equal(*table->body, message.get(), again.get()));
  return 0;
}
