#include "server/admin/http/http_server.h"

#include <array>
#include <latch>
#include <stdexcept>
#include <vector>

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "wire/record/compression.h"

namespace muir::server {
namespace {

class HttpServerTest : public ::testing::Test {
 protected:
  void start(HttpHandler handler) {
    ASSERT_TRUE(credentials_.open());
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    socklen_t size = sizeof address_;
    ASSERT_EQ(::bind(fd, address(), size), 0);
    ASSERT_EQ(::listen(fd, SOMAXCONN), 0);
    ASSERT_EQ(::getsockname(fd, address(), &size), 0);
    const auto health = [](const HttpRequest& request) {
      return request.path.empty() ? std::optional(HttpResponse{.status = 204}) : std::nullopt;
    };
    server_.emplace(fd, AdminSettings{}, credentials_, HttpServer::Handlers{health, std::move(handler)});
  }

  // Returns the socket on which the request was sent.
  int send(std::string_view request) {
    const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
    EXPECT_EQ(::connect(fd, address(), sizeof address_), 0);
    EXPECT_EQ(::write(fd, request.data(), request.size()), std::ssize(request));
    return fd;
  }

  static std::string read_and_close(int fd) {
    std::string response;
    std::array<char, 4096> piece{};
    for (ssize_t count = 0; (count = ::read(fd, piece.data(), piece.size())) > 0;)
      response.append(piece.data(), static_cast<std::size_t>(count));
    ::close(fd);
    return response;
  }

 private:
  sockaddr* address() { return reinterpret_cast<sockaddr*>(&address_); }

  sockaddr_in address_{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  AdminCredentials credentials_{std::nullopt, "", system_clock()};
  std::optional<HttpServer> server_;
};

TEST_F(HttpServerTest, DecodesPipelinedRequests) {
  start([](const HttpRequest& request) {
    return HttpResponse{.body = "<" + request.path.at(1) + request.query.at("k") + request.body + ">"};
  });
  const std::string responses = read_and_close(
      send("POST /a/b%2Fc?k=%20&k=2 HTTP/1.1\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}"
           "GET /a/d?k= HTTP/1.0\r\n\r\n"));
  EXPECT_NE(responses.find("\r\n\r\n<b/c ,2{}>HTTP/1.1 200"), std::string::npos) << responses;
  EXPECT_TRUE(responses.ends_with("Connection: close\r\n\r\n<d>")) << responses;
}

TEST_F(HttpServerTest, SendsAScrapeThatIsWrittenInPieces) {
  const auto write_body = [](const HttpResponse::Sink& sink) {
    for (int line = 0; line < 100'000; ++line) sink(std::to_string(line) + "\n");
  };
  std::string text;
  write_body([&text](std::string_view piece) { text += piece; });
  start([&](const HttpRequest&) { return HttpResponse{.write_body = write_body}; });
  const auto body_with = [this](const std::string& headers) {
    const std::string response = read_and_close(send("GET /metrics HTTP/1.0\r\n" + headers + "\r\n"));
    std::string body = response.substr(response.find("\r\n\r\n") + 4);
    EXPECT_NE(response.find("Content-Length: " + std::to_string(body.size()) + "\r\n"), std::string::npos);
    return body;
  };

  EXPECT_EQ(body_with(""), text);
  const std::string compressed = body_with("Accept-Encoding: gzip\r\n");
  wire::Decompressor decompressor;
  const auto plain = decompressor.read_all(wire::CompressionType::gzip, as_bytes(compressed), text.size());
  ASSERT_TRUE(plain);
  EXPECT_EQ(as_text(*plain), text);
}

TEST_F(HttpServerTest, SurvivesAHandlerThatThrows) {
  start([](const HttpRequest&) -> HttpResponse { throw std::runtime_error("secret"); });
  const std::string response = read_and_close(send("GET /a HTTP/1.0\r\n\r\n"));
  EXPECT_TRUE(response.starts_with("HTTP/1.1 500"));
  EXPECT_EQ(response.find("secret"), std::string::npos);
}

TEST_F(HttpServerTest, AnswersHealthChecksWhileAllHandlersAreBusy) {
  std::latch all_run(HttpServer::kHandlersMax), may_end(1);
  start([&](const HttpRequest&) {
    all_run.count_down();
    may_end.wait();
    return HttpResponse{};
  });
  std::vector<int> waiting(HttpServer::kHandlersMax);
  for (int& fd : waiting) fd = send("GET /a HTTP/1.0\r\n\r\n");
  all_run.wait();
  EXPECT_TRUE(read_and_close(send("GET /a HTTP/1.0\r\n\r\n")).starts_with("HTTP/1.1 503"));
  EXPECT_TRUE(read_and_close(send("GET / HTTP/1.0\r\n\r\n")).starts_with("HTTP/1.1 204"));
  may_end.count_down();
  for (const int fd : waiting) EXPECT_TRUE(read_and_close(fd).starts_with("HTTP/1.1 200"));
}

}  // namespace
}  // namespace muir::server
