#include "server/cli/records/pack_format.h"

#include <cstdint>

#include <fmt/format.h>

namespace muir::server {
namespace {

constexpr std::string_view kIntegerLetters = "bBhHiIqQ";

std::string integer_text(std::string_view bytes, bool is_signed, bool is_big_endian) {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    const auto byte = static_cast<unsigned char>(bytes[is_big_endian ? i : bytes.size() - 1 - i]);
    if (i == 0 && is_signed && byte >= 0x80) value = ~value;
    value = value << 8 | byte;
  }
  return is_signed ? std::to_string(static_cast<std::int64_t>(value)) : std::to_string(value);
}

}  // namespace

ClientResult<PackFormat> PackFormat::parse(std::string_view text) {
  if (text.empty() || text.find_first_not_of(" <>bBhHiIqQcs$") != std::string_view::npos)
    return client_error(
        fmt::format("invalid deserializer \"{}\": use avro, protobuf, json-schema, or the letters "
                    "< > b B h H i I q Q c s $",
                    text));
  PackFormat format;
  format.letters_ = text;
  return format;
}

ClientResult<std::string> PackFormat::unpack(std::string_view bytes) const {
  std::string text;
  bool is_big_endian = true;
  for (const char letter : letters_) {
    if (letter == ' ') {
      text += ' ';
    } else if (letter == '<' || letter == '>') {
      is_big_endian = letter == '>';
    } else if (letter == '$') {
      if (!bytes.empty()) return client_error(fmt::format("{} bytes remain at $", bytes.size()));
    } else {
      const std::size_t integer = kIntegerLetters.find(letter);
      const std::size_t size = letter == 's' ? bytes.size() : letter == 'c' ? 1 : std::size_t{1} << (integer / 2);
      if (size > bytes.size())
        return client_error(fmt::format("{} needs {} bytes, and {} remain", letter, size, bytes.size()));
      if (integer == std::string_view::npos)
        text += bytes.substr(0, size);
      else
        text += integer_text(bytes.substr(0, size), integer % 2 == 0, is_big_endian);
      bytes.remove_prefix(size);
    }
  }
  return text;
}

}  // namespace muir::server
