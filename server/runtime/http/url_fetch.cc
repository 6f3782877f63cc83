#include "server/runtime/http/url_fetch.h"

#include <string_view>
#include <utility>

#include <boost/url/grammar/ci_string.hpp>
#include <boost/url/parse.hpp>
#include <boost/url/url.hpp>
#include <fmt/format.h>

#include "wire/base/read_file.h"
#include "wire/http/http_client.h"

namespace muir::server {
namespace {

namespace urls = boost::urls;

template <class T>
using OrReason = BasicResult<T, std::string>;

OrReason<OwnedBytes> read_file(const std::string& path, std::size_t bytes_max, std::chrono::milliseconds time_limit) {
  const auto text = read_named_file(path, time_limit);
  if (!text) return text.error().message;
  if (text->size() > bytes_max) return fmt::format("the file is larger than {} bytes", bytes_max);
  const ByteView bytes = as_bytes(*text);
  return OwnedBytes(bytes.begin(), bytes.end());
}

bool is_redirect(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

// Replaces `url` by the location that a redirect names.
OrReason<void> follow(const HttpCallResponse& redirect, urls::url& url) {
  const std::string location = redirect.headers.contains("location") ? redirect.headers.at("location") : "";
  const auto reference = urls::parse_uri_reference(location);
  urls::url next;
  if (location.empty() || !reference || !urls::resolve(url, *reference, next))
    return fmt::format("the server responded with status {} and no valid location", redirect.status);
  const bool is_allowed = next.scheme_id() == urls::scheme::https ||
                          (next.scheme_id() == urls::scheme::http && url.scheme_id() == urls::scheme::http);
  if (!is_allowed)
    return fmt::format("the server redirects from {} to {}, which is not followed", std::string(url.scheme()),
                       std::string(next.scheme()));
  url = std::move(next);
  return {};
}

OrReason<OwnedBytes> fetch_http(urls::url url, std::size_t bytes_max, std::chrono::steady_clock::time_point deadline,
                                int redirects_max, const std::string& trusted_pem) {
  const HttpCall call{.deadline = deadline, .response_bytes_max = bytes_max, .trusted_pem = trusted_pem};
  for (int redirects = 0; redirects <= redirects_max; ++redirects) {
    const auto response = call_url(std::string(url.buffer()), call);
    if (!response) return response.error().message;
    if (response->status == 200) {
      const ByteView body = as_bytes(response->body);
      return OwnedBytes(body.begin(), body.end());
    }
    if (!is_redirect(response->status))
      return fmt::format("the server responded with status {} {}", response->status, response->reason);
    if (const auto followed = follow(*response, url); !followed) return followed.error();
  }
  return fmt::format("the server redirects more than {} times", redirects_max);
}

}  // namespace

OrReason<OwnedBytes> fetch_url(const std::string& url, std::size_t bytes_max, std::chrono::milliseconds time_limit,
                               int redirects_max, const std::string& trusted_pem) {
  const auto deadline = std::chrono::steady_clock::now() + time_limit;
  const auto parsed = urls::parse_uri(url);
  if (!parsed) return std::string("the URL is not valid");
  switch (parsed->scheme_id()) {
    case urls::scheme::file:
      return read_file(std::string(parsed->encoded_path()), bytes_max, time_limit);
    case urls::scheme::http:
    case urls::scheme::https:
      return fetch_http(urls::url(*parsed), bytes_max, deadline, redirects_max, trusted_pem);
    default:
      return std::string("the URL's scheme is none of file, http and https");
  }
}

HttpCallResult call_url(const std::string& url, HttpCall call) {
  using enum HttpCallError::Kind;
  const auto parsed = urls::parse_uri(url);
  const bool is_https = parsed && parsed->scheme_id() == urls::scheme::https;
  if (!parsed || parsed->encoded_host().empty() || (!is_https && parsed->scheme_id() != urls::scheme::http))
    return HttpCallError{"the URL is not valid", misconfigured};
  std::string host = parsed->host();
  for (char& letter : host) letter = urls::grammar::to_lower(letter);
  if (!is_https || !may_use_http_proxy(host)) call.bypasses_proxy = true;
  // This leaves out a user and a password in the URL, which libcurl would send.
  const std::string origin = (is_https ? "https://" : "http://") + std::string(parsed->encoded_host_and_port());
  std::string target(parsed->encoded_path());
  if (parsed->has_query()) target += "?" + std::string(parsed->encoded_query());
  auto response = send_http(origin, target, call);
  if (!response || !response->is_too_large) return response;
  return HttpCallError{fmt::format("the document is larger than {} bytes", call.response_bytes_max), too_large};
}

BasicResult<std::string, HttpCallError> redirect_target(const std::string& url, const HttpCallResponse& redirect) {
  const auto parsed = urls::parse_uri(url);
  if (!parsed) return HttpCallError{"the URL is not valid"};
  urls::url target(*parsed);
  if (const auto followed = follow(redirect, target); !followed) return HttpCallError{followed.error()};
  if (target.scheme_id() == urls::scheme::http && !is_loopback_url_host(std::string(target.encoded_host())))
    return HttpCallError{"the server redirects to another machine by http, which is not followed"};
  return std::string(target.buffer());
}

bool may_use_http_proxy(const std::string& host) {
  const std::string name = host.substr(0, host.find_last_not_of('.') + 1);
  return !is_loopback_url_host(name) && name.find_first_of(".:") != std::string::npos && !name.ends_with(".svc") &&
         !name.ends_with(".cluster.local");
}

}  // namespace muir::server
