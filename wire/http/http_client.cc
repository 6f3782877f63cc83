#include "wire/http/http_client.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <list>
#include <memory>
#include <mutex>
#include <system_error>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <unistd.h>

#include "wire/base/clock.h"
#include "wire/base/process_singleton.h"
#include "wire/http/curl_library.h"
#include "wire/http/response_receiver.h"

namespace muir {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::chrono::seconds kIdleTimeMax{4};  // Many servers close after 5 s, and firewalls give no notice.
constexpr long kConnectionAgeSecondsMax = 300;   // A new connection checks the address and the certificate again.
constexpr long kLargeBufferBytes = 256 << 10;
constexpr milliseconds kPollTimeMax{1000};

// A cache of libcurl with at most one connection.  One call uses it at a time.
using Connection = std::unique_ptr<CURLSH, decltype(&curl_share_cleanup)>;

// The connections of the process that no call uses.  libcurl reuses one only for the same proxy and TLS settings.
class IdleConnections {
 public:
  Connection take(const CurlLibrary& curl, const std::string& origin) {
    const std::lock_guard lock(mutex_);
    while (!idle_.empty() && steady_clock::now() > idle_.back().expiry) idle_.pop_back();
    const auto found = std::ranges::find(idle_, origin, &Idle::origin);
    Connection connection(found == idle_.end() ? curl.share_init() : found->connection.release(), curl.share_cleanup);
    if (found == idle_.end())
      curl.share_setopt(connection.get(), CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT);
    else
      idle_.erase(found);
    return connection;
  }

  void keep(const std::string& origin, Connection connection) {
    const std::lock_guard lock(mutex_);
    idle_.push_front({origin, steady_clock::now() + kIdleTimeMax, std::move(connection)});
    if (idle_.size() > kIdleHttpConnectionsMax) idle_.pop_back();
  }

  void close(const std::string& origin) {
    const std::lock_guard lock(mutex_);
    idle_.remove_if([&](const Idle& idle) { return idle.origin == origin; });
  }

 private:
  struct Idle {
    std::string origin;
    Instant expiry;
    Connection connection;
  };

  std::mutex mutex_;
  std::list<Idle> idle_;  // The newest is first.
};

// One request and its response.
class Transfer {
 public:
  Transfer(const CurlLibrary& curl, const HttpCall& call) : curl_(curl), call_(call), receiver_(call) {}

  HttpCallResult run(const std::string& origin, const std::string& target, const Connection& connection) {
    if (!connection || !multi_ || !easy_) return HttpCallError{"failed to initialize libcurl"};
    set_request(origin + target);
    set_connection(connection);
    set_trust();
    set_callbacks();
    CURLcode code = perform();
    if (code == CURLE_OK && !receiver_.has_all_headers()) code = CURLE_PARTIAL_FILE;
    HttpCallResponse response = receiver_.take();
    if (code == CURLE_OK || response.is_too_large) return response;
    return error_of(code, origin.substr(origin.rfind('/') + 1));
  }

 private:
  enum class Step : std::uint8_t { connect, handshake, exchange };

  template <class Value>
  void set(CURLoption option, Value value) {
    curl_.setopt(easy_.get(), option, value);
  }

  void add_header(const std::string& line) {
    headers_.reset(curl_.append(headers_.release(), line.c_str()));
    CHECK(headers_ != nullptr);
  }

  void set_request(const std::string& url) {
    set(CURLOPT_URL, url.c_str());
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_USERAGENT, "muir");
    add_header("Expect:");  // A header without a value removes the default of libcurl.
    for (std::size_t at = 0, end = 0; (end = call_.headers.find("\r\n", at)) != std::string::npos; at = end + 2)
      add_header(call_.headers.substr(at, end - at));
    add_header(fmt::format("Content-Type: {}", call_.body.empty() ? "" : call_.content_type));
    set(CURLOPT_HTTPHEADER, headers_.get());
    if (!call_.method.empty()) set(CURLOPT_CUSTOMREQUEST, call_.method.c_str());
    if (call_.body.empty() && call_.method != "PUT" && call_.method != "POST") return;
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(call_.body.size()));
    set(CURLOPT_POSTFIELDS, call_.body.empty() ? "" : reinterpret_cast<const char*>(call_.body.data()));
  }

  void set_connection(const Connection& connection) {
    set(CURLOPT_SHARE, connection.get());
    curl_.multi_setopt(multi_.get(), CURLMOPT_MAXCONNECTS, 1L);
    set(CURLOPT_MAXLIFETIME_CONN, kConnectionAgeSecondsMax);
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_QUICK_EXIT, 1L);  // A time-out does not wait for a name server.
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    if (!call_.into.empty()) set(CURLOPT_BUFFERSIZE, kLargeBufferBytes);
    if (call_.bypasses_proxy) set(CURLOPT_PROXY, "");
    // libcurl divides this time among the addresses of the host.
    set(CURLOPT_CONNECTTIMEOUT_MS, std::max<long>(time_left(steady_clock::now(), call_.connect_timeout).count(), 1));
  }

  void set_trust() {
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    if (!call_.checks_certificate) set(CURLOPT_SSL_VERIFYPEER, 0L);
    if (!call_.checks_certificate || !call_.checks_host_name) set(CURLOPT_SSL_VERIFYHOST, 0L);
    // libcurl does not read these variables of OpenSSL.
    const char* const file = variable("SSL_CERT_FILE");
    const char* const directory = variable("SSL_CERT_DIR");
    if (file != nullptr) set(CURLOPT_PROXY_CAINFO, file);
    if (directory != nullptr) set(CURLOPT_PROXY_CAPATH, directory);
    if (call_.trusted_pem.empty() && call_.ca_file.empty()) {
      if (file != nullptr) set(CURLOPT_CAINFO, directory != nullptr && ::access(file, R_OK) != 0 ? nullptr : file);
      if (directory != nullptr) set(CURLOPT_CAPATH, directory);
      return;
    }
    set(CURLOPT_CAPATH, nullptr);
    set(CURLOPT_CAINFO, call_.trusted_pem.empty() ? call_.ca_file.c_str() : nullptr);
    curl_blob pem{const_cast<char*>(call_.trusted_pem.data()), call_.trusted_pem.size(), CURL_BLOB_COPY};
    if (pem.len > 0) set(CURLOPT_CAINFO_BLOB, &pem);
  }

  static const char* variable(const char* name) {
    const char* const value = std::getenv(name);
    return value != nullptr && *value != '\0' ? value : nullptr;
  }

  template <auto kAdd>
  static std::size_t on_bytes(char* bytes, std::size_t, std::size_t size, void* self) {
    return (static_cast<Transfer*>(self)->receiver_.*kAdd)({bytes, size}) ? size : 0;
  }

  static CURLcode on_handshake(CURL*, void*, void* self) {
    static_cast<Transfer*>(self)->step_ = Step::handshake;
    return CURLE_OK;
  }

  static int on_request(void* self, char*, char*, int, int) {
    static_cast<Transfer*>(self)->step_ = Step::exchange;
    return CURL_PREREQFUNC_OK;
  }

  // The program that follows an upgrade in place must not inherit idle connections.
  static curl_socket_t open_socket(void* self, curlsocktype, curl_sockaddr* address) {
    static_cast<Transfer*>(self)->step_ = Step::connect;
    return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
  }

  void set_callbacks() {
    set(CURLOPT_HEADERFUNCTION, &on_bytes<&ResponseReceiver::add_header>);
    set(CURLOPT_WRITEFUNCTION, &on_bytes<&ResponseReceiver::add_body>);
    set(CURLOPT_SSL_CTX_FUNCTION, &on_handshake);
    set(CURLOPT_PREREQFUNCTION, &on_request);
    set(CURLOPT_OPENSOCKETFUNCTION, &open_socket);
    for (const CURLoption option :
         {CURLOPT_HEADERDATA, CURLOPT_WRITEDATA, CURLOPT_SSL_CTX_DATA, CURLOPT_PREREQDATA, CURLOPT_OPENSOCKETDATA})
      set(option, this);
    set(CURLOPT_ERRORBUFFER, detail_.data());
  }

  milliseconds time_left(Instant since, milliseconds timeout) const {
    const Instant end = timeout.count() > 0 ? std::min(call_.deadline, since + timeout) : call_.deadline;
    return std::chrono::ceil<milliseconds>(end - steady_clock::now());
  }

  // curl_easy_perform() would notice a stop or a silent server only once in a second.
  CURLcode perform() {
    const std::stop_callback wake(call_.stop, [this] { curl_.wake_up(multi_.get()); });
    if (curl_.add(multi_.get(), easy_.get()) != CURLM_OK) return CURLE_FAILED_INIT;
    Instant active_at = steady_clock::now();
    for (int events = 0, count = 0; !call_.stop.stop_requested();) {
      const bool is_active = events > 0 || step_ == Step::connect;
      if (curl_.perform(multi_.get(), &count) != CURLM_OK) return CURLE_FAILED_INIT;
      if (const CURLMsg* const done = curl_.next_message(multi_.get(), &count)) return done->data.result;
      if (is_active) active_at = steady_clock::now();
      const auto wait =
          static_cast<int>(std::clamp(time_left(active_at, call_.read_timeout), milliseconds(), kPollTimeMax).count());
      if (wait == 0) break;
      if (curl_.poll(multi_.get(), nullptr, 0, wait, &events) != CURLM_OK) return CURLE_FAILED_INIT;
    }
    return CURLE_OPERATION_TIMEDOUT;
  }

  // Equal failures get equal texts, because callers log a failure only when it changes.
  std::string reason_of(CURLcode code) const {
    if (code == CURLE_OPERATION_TIMEDOUT) return "no response in time";
    if (code == CURLE_WRITE_ERROR) return "the headers are too large";
    long number = 0;
    curl_.getinfo(easy_.get(), CURLINFO_OS_ERRNO, &number);
    if (code == CURLE_COULDNT_CONNECT && number != 0) return std::system_category().message(static_cast<int>(number));
    std::string text = detail_.data();
    std::erase_if(text, [](unsigned char letter) { return letter < ' '; });
    // libcurl quotes the URL of a proxy that it cannot parse, with the password.
    return text.empty() || text.find_first_of(step_ == Step::connect ? "'@" : "@") != std::string::npos
               ? curl_.describe(code)
               : text;
  }

  HttpCallError error_of(CURLcode code, const std::string& server) const {
    using enum HttpCallError::Kind;
    const std::string reason = reason_of(code);
    if (code == CURLE_URL_MALFORMAT) return {"the URL is not valid", misconfigured};
    if (code == CURLE_SSL_CACERT_BADFILE) return {"the trusted certificates cannot be read: " + reason, misconfigured};
    if (code == CURLE_PEER_FAILED_VERIFICATION)
      return {fmt::format("the certificate of {} is not trusted: {}", server, reason), misconfigured};
    if (code == CURLE_PARTIAL_FILE) return {"the document was cut off"};
    if (step_ == Step::exchange) return {"the response cannot be read: " + reason};
    if (step_ == Step::handshake) return {"the TLS handshake failed: " + reason};
    constexpr std::array kProxies{"https_proxy", "HTTPS_PROXY", "http_proxy", "all_proxy", "ALL_PROXY"};
    const bool has_proxy = !call_.bypasses_proxy && std::ranges::any_of(kProxies, variable);
    return {fmt::format("cannot connect to {}{}: {}", server, has_proxy ? " or its proxy" : "", reason)};
  }

  const CurlLibrary& curl_;
  const HttpCall& call_;
  ResponseReceiver receiver_;
  Step step_ = Step::connect;
  std::array<char, CURL_ERROR_SIZE> detail_{};
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers_{nullptr, curl_.free_list};
  std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi_{curl_.multi_init(), curl_.multi_cleanup};
  // Last, because it uses the other members.  Its cleanup removes it from multi_.
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> easy_{curl_.init(), curl_.cleanup};
};

}  // namespace

HttpCallResult send_http(const std::string& origin, const std::string& target, const HttpCall& call) {
  const auto curl = CurlLibrary::load();
  if (!curl) return HttpCallError{curl.error()};
  auto& idle = process_singleton<IdleConnections>();
  Connection connection = idle.take(*curl, origin);
  HttpCallResult response = Transfer(*curl, call).run(origin, target, connection);
  if (response && response->status == 408) {  // A server may have sent it while the connection was idle.
    idle.close(origin);
    connection = idle.take(*curl, origin);
    response = Transfer(*curl, call).run(origin, target, connection);
  }
  // After the loss of a server, each of its idle connections would make one more call wait for its time-out.
  if (response)
    idle.keep(origin, std::move(connection));
  else
    idle.close(origin);
  return response;
}

bool is_loopback_url_host(const std::string& host) {
  in_addr address{};
  return host == "localhost" || host == "[::1]" ||
         (host.starts_with("127.") && ::inet_pton(AF_INET, host.c_str(), &address) == 1);
}

}  // namespace muir
