#include "storage/stores/cloud/redaction.h"

#include <algorithm>
#include <charconv>
#include <sstream>

#include "wire/codec/base64.h"

namespace muir::storage {
namespace {

constexpr std::size_t kSecretPartBytes = 8;
constexpr std::size_t kSignatureDigits = 40;

// Undoes percent-encoding of any depth, and replaces all but printable ASCII by spaces.
std::string unescaped_line(std::string_view text) {
  std::string line;
  for (const char letter : text) {
    line += letter;
    while (line.size() >= 3 && line[line.size() - 3] == '%') {
      const char* const end = line.data() + line.size();
      unsigned char byte = 0;
      if (std::from_chars(end - 2, end, byte, 16).ptr != end) break;
      line.resize(line.size() - 2);
      line.back() = static_cast<char>(byte);
    }
  }
  std::ranges::replace_if(line, [](unsigned char letter) { return letter < ' ' || letter > '~'; }, ' ');
  return line;
}

}  // namespace

Redaction::Redaction(const CloudRequest& request, std::string_view key) {
  add(key);
  add(wire::to_base64(muir::as_bytes(key)));
  for (const auto& [name, value] : request.headers) {
    if (name.ends_with("-token") || name == "x-identity-header") add(value);
    if (name != "authorization") continue;
    const char separator = value.starts_with("AWS4-") ? '=' : value.starts_with("SharedKey ") ? ':' : ' ';
    add(value.substr(value.rfind(separator) + 1));
  }
  add(request.escaped_query);
  if (field_of(request.headers, "content-type") == kFormContent) add_parameters(std::string(as_text(request.body)));
  // The path of a container's service ends with a secret.
  const std::string last = request.url.path.substr(request.url.path.rfind('/') + 1);
  if (request.bypasses_proxy && last.size() >= kSecretPartBytes) add(last);
}

void Redaction::add(std::string_view secret) {
  if (!secret.empty()) secrets_.push_back(unescaped_line(secret));
}

void Redaction::add_parameters(const std::string& query) {
  std::istringstream fields(query);
  for (std::string name, value; std::getline(fields, name, '=') && std::getline(fields, value, '&');)
    for (const char* const ending : {"token", "Token", "secret", "assertion"})
      if (name.ends_with(ending)) add(value);
}

std::string Redaction::clean(std::string_view text) const {
  const std::string line = unescaped_line(text.substr(0, 4 * kTextBytesMax));
  std::string marked = line;
  for (std::size_t at = 0; at < line.size(); ++at) {
    const std::string_view rest = std::string_view(line).substr(at);
    if (std::min(rest.find_first_not_of("0123456789abcdef"), rest.size()) >= kSignatureDigits) marked[at] = '\0';
    for (const std::string& secret : secrets_) {
      const std::size_t size = std::min(secret.size(), kSecretPartBytes);
      if (rest.size() >= size && secret.find(rest.substr(0, size)) != std::string::npos)
        std::fill_n(&marked[at], size, '\0');
    }
  }
  std::istringstream words(marked);
  std::string cleaned;
  for (std::string word; words >> word;)
    cleaned += (cleaned.empty() ? "" : " ") + (word.find('\0') == std::string::npos ? word : "***");
  return cleaned.substr(0, kTextBytesMax);
}

}  // namespace muir::storage
