#include "server/runtime/http/http_exchange.h"

#include <cstdint>
#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <fmt/format.h>

#include "server/runtime/http/http_connection.h"

namespace muir::server {
namespace {

namespace http = boost::beast::http;
using Parser = http::response_parser<http::string_body>;
using boost::system::error_code;

constexpr std::uint32_t kHeaderBytesMax = 64 * 1024;

// Reads the whole response.
error_code read(HttpConnection& connection, Parser& parser) {
  std::string received;  // And not parsed yet.
  while (!parser.is_done()) {
    const auto count = connection.read_some(received);
    if (!count) return count.error();
    error_code error;
    if (*count == 0) {
      if (!parser.got_some()) return http::error::end_of_stream;
      parser.put_eof(error);
      return error;
    }
    received.erase(0, parser.put(boost::asio::buffer(received), error));
    if (error && error != http::error::need_more) return error;
  }
  return {};
}

}  // namespace

BasicResult<HttpCallResponse, std::string> http_exchange(const boost::urls::url& url, const HttpCall& call) {
  std::string target(url.encoded_path());
  if (target.empty()) target = "/";
  if (url.has_query()) target.append("?").append(std::string(url.encoded_query()));
  const bool is_form = !call.form_body.empty();
  const std::string& body = is_form ? call.form_body : call.json_body;
  const bool is_post = !body.empty();
  auto request = fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: muir\r\nConnection: close\r\n{}",
                             is_post ? "POST" : "GET", target, std::string(url.encoded_host_and_port()), call.headers);
  if (request.find("\r\nAccept:") == std::string::npos) request += "Accept: */*\r\n";
  if (is_post)
    request += fmt::format("Content-Type: application/{}\r\nContent-Length: {}\r\n",
                           is_form ? "x-www-form-urlencoded" : "json", body.size());
  request.append("\r\n").append(body);
  const auto connection = HttpConnection::open(url, call);
  if (!connection) return connection.error();
  if (const auto sent = (*connection)->write(request); !sent)
    return http_failure("the request cannot be sent", sent.error());

  Parser parser;
  parser.header_limit(kHeaderBytesMax);
  parser.body_limit(call.response_bytes_max);
  parser.eager(true);
  const auto error = read(**connection, parser);
  if (error == http::error::body_limit)
    return fmt::format("the document is larger than {} bytes", call.response_bytes_max);
  if (error == http::error::partial_message) return std::string("the document was cut off");
  if (error) return http_failure("the response cannot be read", error);
  auto response = parser.release();
  return HttpCallResponse{response.result_int(), std::string(response.reason()),
                          std::string(response[http::field::location]), std::move(response.body())};
}

}  // namespace muir::server
