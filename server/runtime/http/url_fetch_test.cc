#include "server/runtime/http/url_fetch.h"

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "wire/base/read_file.h"
#include "wire/http/http_client.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;
using ::testing::HasSubstr;
using ::testing::Not;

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

  explicit Server(Behaviour behaviour, int receive_flags = 0)
      : listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listener_, generic, size), 0);
    EXPECT_EQ(::listen(listener_, 1), 0);
    EXPECT_EQ(::getsockname(listener_, generic, &size), 0);
    port_ = ntohs(address.sin_port);
    thread_ = std::thread([this, receive_flags, behaviour = std::move(behaviour)] {
      for (int connection = 0; (connection = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
        ++connections_;
        set_current(connection);
        char request[4096];
        const auto count = ::recv(connection, request, sizeof request, receive_flags);
        if (count > 0) behaviour(connection, std::string(request, static_cast<std::size_t>(count)));
        set_current(-1);
        ::close(connection);
      }
    });
  }
  ~Server() {
    ::shutdown(listener_, SHUT_RDWR);
    {
      const std::lock_guard lock(mutex_);
      ::shutdown(current_, SHUT_RDWR);  // The client keeps it open.
    }
    thread_.join();
    ::close(listener_);
  }

  std::string host(const std::string& name = "127.0.0.1") const { return name + ":" + std::to_string(port_); }
  int connections() const { return connections_; }

 private:
  void set_current(int connection) {
    const std::lock_guard lock(mutex_);
    current_ = connection;
  }

  std::mutex mutex_;
  int current_ = -1;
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
    EXPECT_EQ(outcome_of_response(
                  fmt::format("HTTP/1.1 {} x\r\nLocation: {}\r\nContent-Length: 0\r\n\r\n", status, location)),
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
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nffffffff\r\n" + large),
            too_large);
  EXPECT_TRUE(outcome_of_response("HTTP/1.1 200 OK\r\nX: " + std::string(1'000'000, 'x')).starts_with("failed: "));
}

TEST(UrlFetch, RefusesATruncatedBody) {
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\nA: b\r\n"), "failed: the document was cut off");
  EXPECT_EQ(outcome_of_response("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nffffffff\r\nx"),
            "failed: the document was cut off");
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
  const std::string closed = Server({}).host();
  EXPECT_EQ(outcome("http://" + closed), "failed: cannot connect to " + closed + ": Connection refused");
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

constexpr std::string_view kEmptyObject = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}";
constexpr const char* kAuthority = "auth/tls/testdata/ca.pem";

void respond(int connection, const std::string&) { send(connection, kEmptyObject); }
void hang(int connection, const std::string&) { wait_for_close(connection); }

// Responds to one request with a certificate for localhost.  The body ends with the connection, without an alert.
void respond_with_tls(int connection, const std::string&) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  ASSERT_EQ(SSL_CTX_use_certificate_chain_file(context.get(), "auth/tls/testdata/chain.pem"), 1);
  ASSERT_EQ(SSL_CTX_use_PrivateKey_file(context.get(), "auth/tls/testdata/key.pem", SSL_FILETYPE_PEM), 1);
  const std::unique_ptr<SSL, decltype(&SSL_free)> tls(SSL_new(context.get()), SSL_free);
  SSL_set_fd(tls.get(), connection);
  char request[4096] = {};
  if (SSL_accept(tls.get()) != 1) return;
  // The path /keep leaves the connection open for a second request.
  for (int count = 0; SSL_read(tls.get(), request, sizeof request - 1) > 0; ++count) {
    const bool keeps = count == 0 && std::string_view(request).starts_with("GET /keep ");
    const std::string_view response = keeps ? kEmptyObject : "HTTP/1.0 200 OK\r\n\r\n{}";
    SSL_write(tls.get(), response.data(), static_cast<int>(response.size()));
    if (!keeps) return;
  }
}

struct UrlCall : ::testing::Test {
  UrlCall() {
    std::signal(SIGPIPE, SIG_IGN);  // For the TLS server.
    clear_environment();
  }
  ~UrlCall() override { clear_environment(); }

  static void clear_environment() {
    for (const char* name : {"http_proxy", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY", "no_proxy",
                             "NO_PROXY", "SSL_CERT_FILE"})
      ::unsetenv(name);
  }

  // The deadline is later than that of the test, so only the other limits end a call.
  static std::string call(const std::string& url, HttpCall call = {}) {
    call.deadline = std::chrono::steady_clock::now() + std::chrono::hours(1);
    call.response_bytes_max = kBytesMax;
    const auto response = call_url(url, call);
    return response ? response->body : "failed: " + response.error().message;
  }
};

TEST_F(UrlCall, PostsABodyAndIgnoresCredentialsInTheUrl) {
  const Server server([](int c, const std::string& request) { send(c, "HTTP/1.0 200 OK\r\n\r\n" + request); });
  EXPECT_EQ(call("http://user:secret@" + server.host() + "/a/../b#c",
                 {.headers = "Accept: a/b\r\n", .content_type = kJsonContent, .body = as_bytes("[]")}),
            "POST /a/../b HTTP/1.1\r\nHost: " + server.host() +
                "\r\nUser-Agent: muir\r\nAccept: a/b\r\n"
                "Content-Type: application/json\r\nContent-Length: 2\r\n\r\n[]");
  EXPECT_EQ(call("ftp://" + server.host()), "failed: the URL is not valid");
  EXPECT_EQ(call("http:///" + server.host()), "failed: the URL is not valid");
}

TEST_F(UrlCall, HasACodeForALargeBody) {
  const Server server(respond);
  const HttpCall small{.deadline = std::chrono::steady_clock::now() + 60 * kTimeLimit, .response_bytes_max = 1};
  EXPECT_EQ(call_url("http://" + server.host(), small).error().kind, HttpCallError::Kind::too_large);
}

TEST_F(UrlCall, ReusesAConnectionUntilTheServerClosesIt) {
  const Server server([](int c, const std::string&) {
    char request[4096];
    for (int i = 0; i < 3; ++i) {
      send(c, kEmptyObject);
      if (::recv(c, request, sizeof request, 0) <= 0) return;
    }
  });
  for (int i = 0; i < 6; ++i) EXPECT_EQ(call("http://" + server.host()), "{}");
  EXPECT_EQ(server.connections(), 2);
}

TEST_F(UrlCall, RepeatsACallAfterTheTimeOutOfAnIdleConnection) {
  const Server server([](int c, const std::string&) {
    send(c, kEmptyObject);
    char request[4096];
    if (::recv(c, request, sizeof request, 0) > 0) send(c, "HTTP/1.1 408 Timeout\r\nContent-Length: 0\r\n\r\n");
  });
  for (int i = 0; i < 3; ++i) EXPECT_EQ(call("http://" + server.host()), "{}");
}

TEST_F(UrlCall, LimitsTheIdleConnections) {
  std::promise<void> closed;
  const Server oldest([&](int c, const std::string&) {
    send(c, kEmptyObject);
    wait_for_close(c);
    closed.set_value();
  });
  EXPECT_EQ(call("http://" + oldest.host()), "{}");
  const Server other(respond);
  for (std::size_t i = 0; i < kIdleHttpConnectionsMax; ++i)
    EXPECT_EQ(call("http://" + other.host("a" + std::to_string(i) + ".localhost")), "{}");
  EXPECT_EQ(closed.get_future().wait_for(60 * kTimeLimit), std::future_status::ready);
}

TEST_F(UrlCall, EndsWhenTheServerIsSilent) {
  const Server server(hang);
  const HttpCall impatient{.ca_file = kAuthority, .read_timeout = milliseconds(50)};
  EXPECT_EQ(call("http://" + server.host(), impatient), "failed: the response cannot be read: no response in time");
  EXPECT_EQ(call("https://" + server.host(), impatient), "failed: the TLS handshake failed: no response in time");
}

TEST_F(UrlCall, EndsAtAStopRequest) {
  std::stop_source stop;
  const Server server([&](int c, const std::string&) {
    stop.request_stop();
    wait_for_close(c);
  });
  EXPECT_THAT(call("http://" + server.host(), {.stop = stop.get_token()}), HasSubstr("no response in time"));
}

TEST_F(UrlCall, ChecksTheCertificate) {
  const Server server(respond_with_tls, MSG_PEEK);
  const std::string named = "https://" + server.host("localhost"), numeric = "https://" + server.host();
  const std::string chain = *read_named_file("auth/tls/testdata/chain.pem");
  EXPECT_EQ(call(named, {.ca_file = kAuthority}), "{}");
  EXPECT_EQ(call(named, {.trusted_pem = *read_named_file(kAuthority)}), "{}");
  EXPECT_EQ(call(named, {.trusted_pem = chain.substr(0, chain.rfind("-----BEGIN"))}), "{}");
  const std::string without_root = ::testing::TempDir() + "without-root.pem";
  std::ofstream(without_root) << chain.substr(0, chain.rfind("-----BEGIN"));
  EXPECT_EQ(call(named, {.ca_file = without_root}), "{}");
  EXPECT_EQ(call(numeric, {.ca_file = kAuthority, .checks_host_name = false}), "{}");
  EXPECT_THAT(call(numeric, {.ca_file = kAuthority}), HasSubstr("is not trusted"));
  EXPECT_THAT(call(named, {.checks_host_name = false}), HasSubstr("is not trusted"));
  ::setenv("SSL_CERT_FILE", kAuthority, 1);
  EXPECT_EQ(call(named), "{}");
  EXPECT_THAT(call(named, {.trusted_pem = "nonsense"}), HasSubstr("the trusted certificates cannot be read"));
  EXPECT_THAT(call(named, {.ca_file = "missing.pem"}), HasSubstr("missing.pem"));
}

// The server accepts no second connection while the first is open, so a call that needs one times out.
TEST_F(UrlCall, ReusesAConnectionOnlyWithTheSameChecks) {
  const Server server(respond_with_tls, MSG_PEEK);
  const std::string url = "https://" + server.host() + "/keep";
  const HttpCall lenient{.trusted_pem = *read_named_file(kAuthority), .checks_host_name = false};
  for (int i = 0; i < 2; ++i) EXPECT_EQ(call(url, lenient), "{}");
  EXPECT_EQ(server.connections(), 1);
  for (HttpCall other : {HttpCall{.trusted_pem = lenient.trusted_pem},
                         HttpCall{.trusted_pem = lenient.trusted_pem + "\n", .checks_host_name = false}}) {
    EXPECT_EQ(call(url, lenient), "{}");
    other.read_timeout = milliseconds(50);
    EXPECT_THAT(call(url, other), HasSubstr("the TLS handshake failed"));
  }
}

// libcurl resolves the names below localhost itself.
TEST_F(UrlCall, TunnelsThroughAProxyWithoutShowingItTheHeaders) {
  const Server target(hang);
  const std::string host = target.host("vault.localhost");
  const Server proxy([&](int c, const std::string& request) {
    EXPECT_TRUE(request.starts_with("CONNECT " + host + " ")) << request;
    EXPECT_THAT(request, HasSubstr("Proxy-Authorization: Basic YTpi\r\n"));
    EXPECT_THAT(request, Not(HasSubstr("secret")));
    send(c, "HTTP/1.1 200 OK\r\n\r\n");
    respond_with_tls(c, "");
  });
  ::setenv("https_proxy", ("http://a:b@" + proxy.host()).c_str(), 1);
  EXPECT_EQ(call("https://" + host, {.headers = "Token: secret\r\n", .ca_file = kAuthority, .checks_host_name = false}),
            "{}");
  EXPECT_THAT(call("https://" + host, {.ca_file = kAuthority}), HasSubstr("is not trusted"));
  EXPECT_EQ(target.connections(), 0);
}

TEST_F(UrlCall, BypassesTheProxy) {
  const Server proxy(respond), plain(respond), secure(respond_with_tls, MSG_PEEK);
  for (const char* name : {"http_proxy", "https_proxy"}) ::setenv(name, proxy.host().c_str(), 1);
  const std::string url = "https://" + secure.host("vault.localhost");
  EXPECT_EQ(call("http://" + plain.host("opa.localhost")), "{}");
  EXPECT_EQ(call("https://" + secure.host("LOCALHOST"), {.ca_file = kAuthority}), "{}");
  EXPECT_EQ(call(url, {.checks_certificate = false, .bypasses_proxy = true}), "{}");
  ::setenv("no_proxy", "vault.localhost", 1);
  EXPECT_EQ(call(url, {.checks_certificate = false}), "{}");
  EXPECT_EQ(proxy.connections(), 0);
  for (const char* host : {"127.0.0.2", "[::1]", "keycloak", "a.b.svc", "a.b.svc.cluster.local."})
    EXPECT_FALSE(may_use_http_proxy(host)) << host;
  for (const char* host : {"a.svc.example", "127.example", "192.0.2.1", "[2001:db8::1]"})
    EXPECT_TRUE(may_use_http_proxy(host)) << host;
}

TEST_F(UrlCall, ReportsAFailingProxyWithoutItsPassword) {
  const Server silent(hang), denying([](int c, const std::string&) { send(c, "HTTP/1.1 403 Forbidden\r\n\r\n"); });
  for (const std::string& proxy : {"http://a:secret@" + silent.host(), "http://a:secret@" + denying.host(),
                                   "other://a:secret@" + denying.host(), std::string("http://a:secret@[")}) {
    ::setenv("https_proxy", proxy.c_str(), 1);
    EXPECT_THAT(call("https://" + silent.host("vault.localhost"), {.connect_timeout = milliseconds(100)}),
                ::testing::AllOf(HasSubstr("or its proxy: "), Not(HasSubstr("secret"))));
  }
}

}  // namespace
}  // namespace muir::server
