#include "storage/stores/cloud/response_receiver.h"

#include <algorithm>
#include <cctype>

#include "wire/base/java_integer.h"

namespace muir::storage {

std::string_view without_blanks(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

bool ResponseReceiver::add_header(std::string_view line) {
  header_bytes_ += line.size();
  if (line.starts_with("HTTP/")) {
    response_ = {};
    response_.status = parse_java_integer<int>(line.substr(line.find(' ') + 1, 3)).value_or(0);
  } else if (const auto colon = line.find(':'); colon != std::string_view::npos) {
    std::string name(line.substr(0, colon));
    for (char& letter : name) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    response_.headers[name] = without_blanks(line.substr(colon + 1));
  }
  return header_bytes_ <= kHeaderBytesMax;
}

bool ResponseReceiver::add_body(std::string_view bytes) {
  const bool fills = response_.is_success() && !into_.empty();
  const std::size_t limit = response_.is_success() ? bytes_max_ : kErrorBytesMax;
  if (bytes.size() > (fills ? into_.size() - response_.filled_bytes : limit - response_.body.size())) {
    response_.is_too_large = true;
    return false;
  }
  if (fills) {
    std::copy_n(as_bytes(bytes).data(), bytes.size(), into_.data() + response_.filled_bytes);
    response_.filled_bytes += bytes.size();
  } else {
    response_.body += bytes;
  }
  return true;
}

}  // namespace muir::storage
