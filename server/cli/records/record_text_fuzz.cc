// Any bytes as a line of `muir produce -J`, as a format, and as a value that is printed as JSON and read back.
#include <cstdlib>
#include <string>

#include "server/cli/records/json_record.h"
#include "server/cli/records/pack_format.h"
#include "server/cli/records/record_format.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir::server;
  const std::string text(data, data + size);
  for (const char* const before : {"{", R"({"payload":)", R"({"value":1,"headers":)"})
    static_cast<void>(JsonRecord::parse(before + text + "}"));
  static_cast<void>(RecordFormat::parse(text));
  static_cast<void>(unescape_delimiter(text));
  if (const auto format = PackFormat::parse(text.substr(0, 4))) static_cast<void>(format->unpack(text));
  muir::wire::RecordView record{};
  record.value = muir::as_bytes(text);
  std::string line;
  print_json_record({"topic"}, record, {}, {}, line);
  const auto read = JsonRecord::parse(line);
  if (!read || read->value != text) std::abort();
  return 0;
}
