#include "storage/stores/cloud/cloud_request.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "wire/base/java_integer.h"
#include "wire/http/http_client.h"

namespace muir::storage {

std::string field_of(const CloudFields& fields, const std::string& name) {
  const auto at = fields.find(name);
  return at == fields.end() ? "" : at->second;
}

bool is_word_with(std::string_view text, std::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [&](char letter) {
    return std::isalnum(static_cast<unsigned char>(letter)) != 0 || others.find(letter) != std::string_view::npos;
  });
}

std::string uri_escaped(std::string_view text, std::string_view kept) {
  std::string escaped;
  for (const char letter : text) {
    if (is_word_with({&letter, 1}, "-._~") || kept.find(letter) != std::string_view::npos)
      escaped += letter;
    else
      escaped += fmt::format("%{:02X}", static_cast<unsigned char>(letter));
  }
  return escaped;
}

std::string query_of(const CloudFields& fields) {
  std::string query;
  for (const auto& [name, value] : fields)
    query += fmt::format("{}{}={}", query.empty() ? "" : "&", uri_escaped(name), uri_escaped(value));
  return query;
}

std::optional<CloudUrl> CloudUrl::parse(std::string_view text) {
  CloudUrl url;
  url.is_https = text.starts_with("https://");
  if (!url.is_https && !text.starts_with("http://")) return std::nullopt;
  text.remove_prefix(text.find("//") + 2);
  url.authority = text.substr(0, text.find('/'));
  url.path = text.substr(url.authority.size());
  const std::string host = url.host();
  const std::string port = url.authority.substr(host.size());
  if (!is_word_with(host, "-._[:]") || !is_word_with(url.path + "/", "-._~/%+=:,@")) return std::nullopt;
  if (!port.empty() && (port[0] != ':' || !parse_java_integer<std::uint16_t>(port.substr(1)))) return std::nullopt;
  if (port == (url.is_https ? ":443" : ":80")) url.authority = host;  // As stores expect it in signatures.
  return url;
}

CloudUrl CloudUrl::below(std::string_view escaped) const {
  return {is_https, authority, fmt::format("{}{}{}", path, path.ends_with('/') ? "" : "/", escaped)};
}

std::string CloudUrl::host() const {
  return authority.substr(0, authority.starts_with('[') ? authority.find(']') + 1 : authority.find(':'));
}

bool CloudUrl::is_loopback() const { return is_loopback_url_host(host()); }

std::string CloudUrl::to_string() const { return (is_https ? "https://" : "http://") + authority + path; }

}  // namespace muir::storage
