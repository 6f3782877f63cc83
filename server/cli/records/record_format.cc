#include "server/cli/records/record_format.h"

#include <cctype>
#include <charconv>
#include <utility>

#include <fmt/format.h>

namespace muir::server {
namespace {

constexpr std::string_view kFields = "sSRkKhTtpo";

std::int64_t size_of(const wire::NullableBytes& bytes) {
  return bytes ? static_cast<std::int64_t>(bytes->size()) : std::int64_t{-1};
}

void append(std::string& out, const wire::NullableBytes& bytes) {
  if (bytes) out += as_text(*bytes);
}

// Appends the byte whose number begins `digits`.  Returns the length of the number.
std::size_t read_byte(std::string_view digits, int base, std::string& out) {
  unsigned value = 0;
  const auto read = std::from_chars(digits.begin(), digits.end(), value, base);
  if (read.ptr != digits.begin()) out += static_cast<char>(value);
  return static_cast<std::size_t>(read.ptr - digits.begin());
}

// Decodes the escape at the start of `text`, which follows a backslash.  Returns its length, or 0 if it is invalid.
std::size_t read_escape(std::string_view text, std::string& out) {
  if (text.empty()) return 0;
  switch (text.front()) {
    case 'n':
      out += '\n';
      return 1;
    case 'r':
      out += '\r';
      return 1;
    case 't':
      out += '\t';
      return 1;
    case 'x': {
      const std::size_t digits = read_byte(text.substr(1, 2), 16, out);
      return digits == 0 ? 0 : 1 + digits;
    }
    default:
      if (std::ispunct(static_cast<unsigned char>(text.front())) == 0)
        return read_byte(text.substr(0, 4), text.front() == '0' ? 8 : 10, out);
      out += text.front();
      return 1;
  }
}

}  // namespace

std::string unescape_delimiter(std::string_view text) {
  std::string delimiter;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool is_escape = text[i] == '\\' && text.substr(i + 1, 1).find_first_of("nrtx") == 0;
    const std::size_t taken = is_escape ? read_escape(text.substr(i + 1), delimiter) : 0;
    if (taken == 0) delimiter += text[i];
    i += taken;
  }
  return delimiter;
}

ClientResult<RecordFormat> RecordFormat::parse(std::string_view text) {
  RecordFormat format;
  std::string literal;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') {
      const std::size_t taken = read_escape(text.substr(i + 1), literal);
      if (taken == 0) return client_error(fmt::format("unknown escape in the format: {}", text.substr(i, 2)));
      i += taken;
    } else if (text[i] == '%' && text.substr(i + 1).starts_with('%')) {
      literal += text[++i];
    } else if (text[i] == '%') {
      if (i + 1 == text.size() || kFields.find(text[i + 1]) == std::string_view::npos)
        return client_error(fmt::format("unknown field in the format: {}", text.substr(i, 2)));
      format.tokens_.push_back({text[++i], std::exchange(literal, {})});
    } else {
      literal += text[i];
    }
  }
  format.tokens_.push_back({0, std::move(literal)});
  return format;
}

void RecordFormat::print(std::string_view topic, std::int32_t partition, const wire::RecordView& record,
                         std::string_view key, std::string_view value, std::string& out) const {
  for (const Token& token : tokens_) {
    out += token.text;
    switch (token.field) {
      case 's':
        out += value;
        break;
      case 'R':
        for (const int shift : {24, 16, 8, 0}) out += static_cast<char>(size_of(record.value) >> shift);
        break;
      case 'S':
        fmt::format_to(std::back_inserter(out), "{}", size_of(record.value));
        break;
      case 'k':
        out += key;
        break;
      case 'K':
        fmt::format_to(std::back_inserter(out), "{}", size_of(record.key));
        break;
      case 'T':
        fmt::format_to(std::back_inserter(out), "{}", record.timestamp);
        break;
      case 't':
        out += topic;
        break;
      case 'p':
        fmt::format_to(std::back_inserter(out), "{}", partition);
        break;
      case 'o':
        fmt::format_to(std::back_inserter(out), "{}", record.offset.value);
        break;
      case 'h': {
        std::string_view separator;
        for (const auto& header : record.headers) {
          out.append(separator).append(header.key).append("=");
          if (header.value)
            append(out, header.value);
          else
            out += "NULL";
          separator = ",";
        }
        break;
      }
      default:
        break;
    }
  }
}

}  // namespace muir::server
