#include "server/admin/http/http_parsing.h"

#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/rfc7230.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/url/parse.hpp>
#include <fmt/format.h>

namespace muir::server {

namespace http = boost::beast::http;

namespace {

using boost::beast::iequals;

// A coding with the weight 0 is not acceptable (RFC 9110, section 12.5.3).
bool lists_gzip(std::string_view accepted) {
  for (const auto& [coding, parameters] : http::ext_list(accepted)) {
    if (!iequals(coding, "gzip")) continue;
    for (const auto& [name, value] : parameters)
      if (iequals(name, "q")) return value.find_first_not_of("0.") != std::string_view::npos;
    return true;
  }
  return false;
}

bool is_http_url(const boost::urls::url_view& url) {
  const bool is_http = url.scheme_id() == boost::urls::scheme::http || url.scheme_id() == boost::urls::scheme::https;
  return is_http && !url.encoded_host().empty() && !url.has_userinfo();
}

}  // namespace

struct HttpRequestParser::Parser : http::request_parser<http::string_body> {};

HttpRequestParser::HttpRequestParser() : parser_(std::make_unique<Parser>()) {
  parser_->header_limit(kHeaderBytesMax);
  parser_->body_limit(kBodyBytesMax);
}

HttpRequestParser::~HttpRequestParser() = default;

HttpRequestParser::State HttpRequestParser::parse(std::string& bytes) {
  while (!parser_->is_done()) {
    if (bytes.empty()) return State::incomplete;
    boost::system::error_code error;
    bytes.erase(0, parser_->put(boost::asio::buffer(bytes), error));
    // Beast does not limit the line before a chunk.
    if (error == http::error::need_more) return bytes.size() > kHeaderBytesMax ? State::too_large : State::incomplete;
    if (error == http::error::header_limit || error == http::error::body_limit) return State::too_large;
    if (error) return State::malformed;
  }
  return finish();
}

bool HttpRequestParser::expects_continue() const {
  const auto& message = parser_->get();
  return parser_->is_header_done() && message.version() >= 11 && iequals(message[http::field::expect], "100-continue");
}

HttpRequestParser::State HttpRequestParser::finish() {
  auto& message = parser_->get();
  const bool is_absolute = !message.target().starts_with('/');
  const auto url = is_absolute ? boost::urls::parse_absolute_uri(message.target())
                               : boost::urls::parse_origin_form(message.target());
  if (!url || (is_absolute && !is_http_url(*url))) return State::malformed;
  HttpRequest& request = received_.request;
  request.method = message.method_string();
  for (std::string segment : url->segments()) request.path.push_back(std::move(segment));
  for (const auto& parameter : url->params()) {
    const auto [entry, is_new] = request.query.emplace(parameter.key, parameter.value);
    if (!is_new) entry->second.append(",").append(parameter.value);
  }
  request.body = std::move(message.body());
  received_.host = message[http::field::host];
  // The host of an absolute target replaces the header (RFC 9112, section 3.2.2).
  if (is_absolute) received_.host.assign(url->encoded_authority().data(), url->encoded_authority().size());
  received_.accepts_gzip = lists_gzip(message[http::field::accept_encoding]);
  received_.origin = message[http::field::origin];
  received_.fetch_site = message["Sec-Fetch-Site"];
  received_.has_requested_with = message.count("X-Requested-With") > 0;
  received_.content_type = message[http::field::content_type];
  received_.authorization = message[http::field::authorization];
  for (auto [line, end] = message.equal_range("X-Forwarded-For"); line != end; ++line)
    received_.forwarded_for.append(received_.forwarded_for.empty() ? "" : ",").append(line->value());
  for (const char* const name :
       {"X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Real-IP", "Forwarded", "Via"})
    received_.is_forwarded = received_.is_forwarded || message.count(name) > 0;
  received_.keeps_alive = message.keep_alive() && message.version() >= 11;
  return State::complete;
}

std::string header_of(const HttpResponse& response, bool keeps_alive) {
  std::size_t body_bytes = response.body.size();
  if (response.write_body) response.write_body([&body_bytes](std::string_view piece) { body_bytes += piece.size(); });
  const auto reason = http::obsolete_reason(static_cast<http::status>(response.status));
  std::string header = fmt::format("HTTP/1.1 {} {}\r\n", response.status, std::string_view(reason));
  if (response.status != static_cast<int>(http::status::no_content))
    header += fmt::format("Content-Type: {}\r\nContent-Length: {}\r\n", response.content_type, body_bytes);
  header +=
      "Content-Security-Policy: default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'\r\n"
      "X-Content-Type-Options: nosniff\r\n"
      "Referrer-Policy: same-origin\r\n"
      "Cache-Control: no-store\r\n";
  for (const auto& [name, value] : response.headers) header += fmt::format("{}: {}\r\n", name, value);
  return header + (keeps_alive ? "\r\n" : "Connection: close\r\n\r\n");
}

}  // namespace muir::server
