#include "server/runtime/http/url_fetch.h"

#include <atomic>
#include <filesystem>
#include <fstream>
#include <functional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace muir::server {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kBytesMax = 10'000;
constexpr milliseconds kTimeLimit{1000};

void send(int connection, std::string_view text) {
  static_cast<void>(::send(connection, text.data(), text.size(), MSG_NOSIGNAL));
}

// Returns when the peer has closed the connection.
void wait_for_close(int connection) {
  char byte = 0;
  while (::recv(connection, &byte, 1, 0) > 0) continue;
}

// An HTTP server on a port of 127.0.0.1.  The test decides what it does with each connection.
class Server {
 public:
  // `request` contains the first received bytes.  The connection is closed on return.
  using Behaviour = std::function<void(int connection, const std::string& request)>;

  explicit Server(Behaviour behaviour) : listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener_, generic, size), 0);
    EXPECT_EQ(::listen(listener_, 1), 0);
    EXPECT_EQ(::getsockname(listener_, generic, &size), 0);
    port_ = ntohs(address.sin_port);
    thread_ = std::thread([this, behaviour = std::move(behaviour)] {
      for (int connection = 0; (connection = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
        ++connections_;
        char request[4096];
        const auto count = ::recv(connection, request, sizeof request, 0);
        if (count > 0) behaviour(connection, std::string(request, static_cast<std::size_t>(count)));
        ::close(connection);
      }
    });
  }
  ~Server() {
    ::shutdown(listener_, SHUT_RDWR);
    thread_.join();
    ::close(listener_);
  }

  std::string host() const { return "127.0.0.1:" + std::to_string(port_); }
  int connections() const { return connections_; }

 private:
  const int listener_;
  int port_ = 0;
  std::atomic<int> connections_ = 0;
  std::thread thread_;
};

std::string outcome(const std::string& url) {
  const auto fetched = fetch_url(url, kBytesMax, kTimeLimit);
  return fetched ? std::string(as_text(*fetched)) : "failed: " + fetched.error();
}

std::string outcome(const Server::Behaviour& behaviour) {
  return outcome("http://" + Server(behaviour).host() + "/keys");
}

std::string outcome_of_response(const std::string& response) {
  const Server server([&](int connection, const std::string&) { send(connection, response); });
  return outcome("http://" + server.host() + "/keys");
}

// Envoy and Istio refuse HTTP/1.0.
TEST(UrlFetch, SpeaksHttp11) {
  std::string request;
  const Server server([&](int connection, const std::string& received) {
    request = received;
    send(connection, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}");
  });
  EXPECT_EQ(outcome("http://" + server.host() + "/realms/a%20b/certs?kind=sig&x=1"), "{}");
  EXPECT_TRUE(request.starts_with("GET /realms/a%20b/certs?kind=sig&x=1 HTTP/1.1\r\n")) << request;
  EXPECT_NE(request.find("\r\nHost: " + server.host() + "\r\n"), request.npos) << request;
  EXPECT_EQ(outcome("http://" + server.host()), "{}");
  EXPECT_TRUE(request.starts_with("GET / HTTP/1.1\r\n")) << request;
}

TEST(UrlFetch, ReadsEveryFormOfABody) {
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"), "{}");
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\n\r\n{}"), "{}");  // Ends with the connection.
  EXPECT_EQ(outcome_of_response("HTTP/1.0 200 OK\r\n\r\n{}"), "{}");
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
                                "8\r\n{\"keys\":\r\n3;x=y\r\n[]}\r\n0\r\nTrailer: z\r\n\r\n"),
            "{\"keys\":[]}");
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"), "");
}

TEST(UrlFetch, ReadsABodyThatArrivesInSeveralPackets) {
  EXPECT_EQ(outcome([](int c, const std::string&) {
              send(c, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
              std::this_thread::sleep_for(milliseconds(50));  // A packet of its own.
              send(c, "8\r\n{\"keys\":\r\n");
              std::this_thread::sleep_for(milliseconds(50));
              send(c, "3\r\n[]}\r\n0\r\n\r\n");
            }),
            "{\"keys\":[]}");
}

TEST(UrlFetch, DoesNotWaitForTheServerToClose) {
  EXPECT_EQ(outcome([](int c, const std::string&) {
              send(c, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}");
              wait_for_close(c);
            }),
            "{}");
}

TEST(UrlFetch, FollowsRedirects) {
  const Server target([](int c, const std::string& request) {
    send(c, request.starts_with("GET /keys?a=b ") ? "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"
                                                  : "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
  });
  for (const std::string status : {"301", "302", "303", "307", "308"}) {
    const std::string location = "http://" + target.host() + "/keys?a=b";
    EXPECT_EQ(
        outcome_of_response("HTTP/1.1 " + status + " x\r\nLocation: " + location + "\r\nContent-Length: 0\r\n\r\n"),
        "{}")
        << status;
  }
  // Relative to the URL of the request.
  EXPECT_EQ(outcome([](int c, const std::string& request) {
              send(c, request.starts_with("GET /keys ")
                          ? "HTTP/1.1 302 x\r\nLocation: new/keys\r\nContent-Length: 0\r\n\r\n"
                      : request.starts_with("GET /new/keys ") ? "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n[]"
                                                              : "HTTP/1.1 404 Not Found\r\n\r\n");
            }),
            "[]");
}

TEST(UrlFetch, GivesUpOnARedirectLoop) {
  const Server server(
      [](int c, const std::string&) { send(c, "HTTP/1.1 302 Found\r\nLocation: /keys\r\nContent-Length: 0\r\n\r\n"); });
  EXPECT_EQ(outcome("http://" + server.host() + "/keys"), "failed: the server redirects more than 5 times");
  EXPECT_EQ(server.connections(), kRedirectsMax + 1);
}

TEST(UrlFetch, RefusesRedirectsThatLeadToNoServer) {
  for (const char* location : {"file:///etc/hostname", "ftp://127.0.0.1/", "", "http://[", "mailto:x"})
    EXPECT_TRUE(outcome_of_response(std::string("HTTP/1.1 302 Found\r\nLocation: ") + location + "\r\n\r\n")
                    .starts_with("failed: the server re"))
        << location;
  EXPECT_TRUE(
      outcome_of_response("HTTP/1.1 302 Found\r\n\r\n").starts_with("failed: the server responded with status 302"));
}

TEST(UrlFetch, LimitsTheSize) {
  const std::string fits(kBytesMax, 'x'), large(kBytesMax + 1, 'x');
  const std::string too_large = "failed: the document is larger than 10000 bytes";
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\n\r\n" + fits), fits);
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\n\r\n" + large), too_large);
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\nContent-Length: 4000000000\r\n\r\nx"), too_large);
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nffffffff\r\nx"), too_large);
  EXPECT_TRUE(outcome_of_response("HTTP/1.1 200 OK\r\nX: " + std::string(1'000'000, 'x')).starts_with("failed: "));
}

TEST(UrlFetch, RefusesATruncatedBody) {
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\n{}"), "failed: the document was cut off");
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n"),
            "failed: the document was cut off");
}

TEST(UrlFetch, EndsWithinTheTimeLimit) {
  const std::vector<std::pair<std::string, Server::Behaviour>> slow{
      {"no response", [](int c, const std::string&) { wait_for_close(c); }},
      {"headers only",
       [](int c, const std::string&) {
         send(c, "HTTP/1.1 200 OK\r\n\r\n");
         wait_for_close(c);
       }},
      {"a byte at a time",
       [](int c, const std::string&) {
         send(c, "HTTP/1.1 200 OK\r\n\r\n");
         while (::send(c, "x", 1, MSG_NOSIGNAL) == 1) std::this_thread::sleep_for(milliseconds(20));
       }},
      {"endless headers",
       [](int c, const std::string&) {
         send(c, "HTTP/1.1 200 OK\r\n");
         while (::send(c, "A: b\r\n", 6, MSG_NOSIGNAL) == 6) std::this_thread::sleep_for(milliseconds(20));
       }},
  };
  for (const auto& [name, behaviour] : slow) EXPECT_TRUE(outcome(behaviour).ends_with("no response in time")) << name;
}

TEST(UrlFetch, NamesTheStatusAndTheStepThatFailed) {
  EXPECT_EQ(outcome_of_response("HTTP/1.1 404 Not Found\r\n\r\n{}"),
            "failed: the server responded with status 404 Not Found");
  EXPECT_EQ(outcome_of_response("HTTP/1.1 426 Upgrade Required\r\nContent-Length: 0\r\n\r\n"),
            "failed: the server responded with status 426 Upgrade Required");
  EXPECT_TRUE(outcome_of_response("HTTP/1.1 204 No Content\r\n\r\n")
                  .starts_with("failed: the server responded with status 204"));
  EXPECT_TRUE(outcome_of_response("nonsense").starts_with("failed: the response cannot be read: "));
  EXPECT_EQ(outcome("http://127.0.0.1:1/"), "failed: cannot connect to 127.0.0.1:1: Connection refused");
  const Server plain([](int c, const std::string&) { send(c, "HTTP/1.1 400 Bad Request\r\n\r\n"); });
  EXPECT_TRUE(outcome("https://" + plain.host() + "/").starts_with("failed: the TLS handshake failed: "));
}

TEST(UrlFetch, RefusesOtherUrls) {
  EXPECT_EQ(outcome("ftp://127.0.0.1/x"), "failed: the URL's scheme is none of file, http and https");
  EXPECT_EQ(outcome("not a URL"), "failed: the URL is not valid");
}

TEST(UrlFetch, ReadsFiles) {
  char name[] = "/tmp/muir-url-XXXXXX";
  const std::string folder = ::mkdtemp(name), path = folder + "/keys.json";
  std::ofstream(path) << "{}";
  EXPECT_EQ(outcome("file://" + path), "{}");
  EXPECT_EQ(outcome("file:" + path), "{}");
  EXPECT_EQ(outcome("file://localhost" + path), "{}");
  EXPECT_EQ(outcome("file://" + folder + "/none"),
            "failed: cannot read " + folder + "/none: No such file or directory");
  EXPECT_TRUE(outcome("file://" + folder).starts_with("failed: cannot read " + folder + ": it is a directory"));
  ASSERT_EQ(::mkfifo((folder + "/pipe").c_str(), 0600), 0);
  EXPECT_EQ(outcome("file://" + folder + "/pipe"),
            "failed: cannot read " + folder + "/pipe: it is a pipe that nobody writes to");
  std::ofstream(path) << std::string(kBytesMax, 'x');
  EXPECT_EQ(outcome("file://" + path).size(), kBytesMax);
  std::ofstream(path) << std::string(kBytesMax + 1, 'x');
  EXPECT_EQ(outcome("file://" + path), "failed: the file is larger than 10000 bytes");
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace muir::server
