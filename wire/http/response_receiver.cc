#include "wire/http/response_receiver.h"

#include <algorithm>
#include <cctype>

#include "wire/base/java_integer.h"
#include "wire/base/text.h"

namespace muir {

bool ResponseReceiver::add_header(std::string_view line) {
  header_bytes_ += line.size();
  if (line.starts_with("HTTP/")) {
    response_ = {};
    has_all_headers_ = false;
    content_length_ = 0;
    line.remove_prefix(line.find(' ') + 1);
    const std::string_view digits = line.substr(0, 3);
    response_.status = parse_java_integer<int>(digits).value_or(0);
    response_.reason = trim(line.substr(digits.size()));
    std::erase_if(response_.reason, [](unsigned char letter) { return letter < ' '; });
  } else if (line == "\r\n" || line == "\n") {
    has_all_headers_ = true;
  } else if (const auto colon = line.find(':'); colon != std::string_view::npos) {
    std::string name(line.substr(0, colon));
    for (char& letter : name) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    response_.headers[name] = trim(line.substr(colon + 1));
    if (name == "content-length")
      content_length_ = parse_java_integer<std::int64_t>(response_.headers[name]).value_or(0);
  }
  return header_bytes_ <= kHeaderBytesMax;
}

bool ResponseReceiver::add_body(std::string_view bytes) {
  const bool fills = response_.is_success() && !call_.into.empty();
  std::size_t limit = fills ? call_.into.size() : call_.response_bytes_max;
  if (!response_.is_success() && call_.error_bytes_max > 0) limit = call_.error_bytes_max;
  if (std::cmp_greater(content_length_, limit) ||
      bytes.size() > limit - response_.filled_bytes - response_.body.size()) {
    response_.is_too_large = true;
    return false;
  }
  if (fills) {
    std::copy_n(as_bytes(bytes).data(), bytes.size(), call_.into.data() + response_.filled_bytes);
    response_.filled_bytes += bytes.size();
  } else {
    response_.body += bytes;
  }
  return true;
}

}  // namespace muir
