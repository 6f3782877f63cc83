#include "storage/stores/cloud/cloud_transport.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "storage/stores/cloud/curl_library.h"
#include "storage/stores/cloud/response_receiver.h"
#include "wire/base/clock.h"

namespace muir::storage {
namespace {

constexpr long kCurlBufferBytes = 256 << 10;

// The state of one request, for the callbacks of libcurl.
struct CurlTransfer {
  ResponseReceiver receiver;
  const StoreCancellation& cancellation;
  curl_off_t moved_bytes = 0;
  Instant moved_at = system_clock().now();
  std::array<char, CURL_ERROR_SIZE> error{};

  static std::size_t on_header(char* bytes, std::size_t, std::size_t size, void* self) {
    return static_cast<CurlTransfer*>(self)->receiver.add_header({bytes, size}) ? size : 0;
  }

  static std::size_t on_body(char* bytes, std::size_t, std::size_t size, void* self) {
    return static_cast<CurlTransfer*>(self)->receiver.add_body({bytes, size}) ? size : 0;
  }

  static int on_progress(void* self, curl_off_t, curl_off_t received, curl_off_t, curl_off_t sent) {
    auto& transfer = *static_cast<CurlTransfer*>(self);
    const Instant now = system_clock().now();
    if (std::exchange(transfer.moved_bytes, received + sent) != received + sent) transfer.moved_at = now;
    return transfer.cancellation.is_cancelled() || now - transfer.moved_at > CloudTransport::kStallMax ? 1 : 0;
  }

  void attach(CURL* handle) {
    const auto set = CurlLibrary::get().setopt;
    set(handle, CURLOPT_HEADERFUNCTION, &on_header);
    set(handle, CURLOPT_WRITEFUNCTION, &on_body);
    set(handle, CURLOPT_XFERINFOFUNCTION, &on_progress);
    for (const CURLoption option : {CURLOPT_HEADERDATA, CURLOPT_WRITEDATA, CURLOPT_XFERINFODATA})
      set(handle, option, this);
    set(handle, CURLOPT_NOPROGRESS, 0L);
    set(handle, CURLOPT_ERRORBUFFER, error.data());
  }

  StoreError error_of(CURLcode code) const {
    using enum StoreError::Kind;
    if (cancellation.is_cancelled()) return {unavailable, "the store is closed"};
    if (code == CURLE_ABORTED_BY_CALLBACK)
      return {unavailable, fmt::format("no byte was transferred for {} s", CloudTransport::kStallMax.count())};
    const bool is_setting =
        code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE || code == CURLE_URL_MALFORMAT;
    std::string text = error[0] == '\0' ? CurlLibrary::get().describe(code) : error.data();
    std::erase_if(text, [](unsigned char letter) { return letter < ' '; });
    return {is_setting ? rejected : unavailable, std::move(text)};
  }
};

void set_connection_options(CURL* handle, const CloudRequest& request, const CloudTransport::Settings& settings) {
  const auto set = CurlLibrary::get().setopt;
  set(handle, CURLOPT_NOSIGNAL, 1L);
  set(handle, CURLOPT_QUICK_EXIT, 1L);  // A time-out does not wait for a name server.
  set(handle, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(handle, CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
  set(handle, CURLOPT_BUFFERSIZE, kCurlBufferBytes);
  set(handle, CURLOPT_MAXCONNECTS, 1L);
  if (request.bypasses_proxy || request.url.is_loopback()) set(handle, CURLOPT_PROXY, "");
  if (!settings.trusted_file.empty()) {
    set(handle, CURLOPT_CAINFO, settings.trusted_file.c_str());
    set(handle, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  if (request.url.authority != settings.unverified_authority) return;
  set(handle, CURLOPT_SSL_VERIFYPEER, 0L);
  set(handle, CURLOPT_SSL_VERIFYHOST, 0L);
}

void set_request_options(CURL* handle, const CloudRequest& request) {
  const auto set = CurlLibrary::get().setopt;
  std::string url = request.url.to_string();
  if (!request.query.empty()) url += "?" + query_of(request.query);
  if (!request.escaped_query.empty()) url += (request.query.empty() ? "?" : "&") + request.escaped_query;
  set(handle, CURLOPT_URL, url.c_str());
  set(handle, CURLOPT_PATH_AS_IS, 1L);
  set(handle, CURLOPT_USERAGENT, "muir");
  set(handle, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.method != "PUT" && request.method != "POST") return;
  set(handle, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
  set(handle, CURLOPT_POSTFIELDS, request.body.empty() ? "" : reinterpret_cast<const char*>(request.body.data()));
}

using CurlHeaders = std::unique_ptr<curl_slist, void (*)(curl_slist*)>;

StoreResult<CurlHeaders> curl_headers_of(CloudFields headers) {
  const CurlLibrary& curl = CurlLibrary::get();
  // A header without a value removes the default of libcurl.
  CurlHeaders list(curl.append(nullptr, "expect:"), curl.free_list);
  headers.emplace("content-type", "");
  for (const auto& [name, value] : headers) {
    if (std::ranges::any_of(value, [](unsigned char letter) { return letter < ' '; }))
      return StoreError{StoreError::Kind::rejected, fmt::format("the value for {} has a control character", name)};
    CHECK(list && curl.append(list.get(), fmt::format("{}: {}", name, value).c_str()) != nullptr);
  }
  return list;
}

}  // namespace

StoreResult<std::unique_ptr<CloudTransport>> CloudTransport::open(Settings settings) {
  if (const std::string& error = CurlLibrary::get().error; !error.empty())
    return StoreError{StoreError::Kind::rejected, error};
  return std::unique_ptr<CloudTransport>(new CloudTransport(std::move(settings)));
}

StoreResult<CloudResponse> CloudTransport::send(const CloudRequest& request, std::chrono::milliseconds timeout) {
  const CurlLibrary& curl = CurlLibrary::get();
  const auto headers = curl_headers_of(request.headers);
  if (!headers) return headers.error();
  CurlTransfer transfer{ResponseReceiver(request), cancellation_};
  Handle handle = take_handle();
  if (!handle || cancellation_.is_cancelled()) return transfer.error_of(CURLE_FAILED_INIT);
  set_connection_options(handle.get(), request, settings_);
  set_request_options(handle.get(), request);
  curl.setopt(handle.get(), CURLOPT_HTTPHEADER, headers->get());
  curl.setopt(handle.get(), CURLOPT_TIMEOUT_MS, std::max<long>(timeout.count(), 1));
  transfer.attach(handle.get());
  const CURLcode code = curl.perform(handle.get());
  curl.reset(handle.get());
  CloudResponse response = transfer.receiver.take();
  if (code != CURLE_OK && !response.is_too_large) return transfer.error_of(code);
  keep_handle(std::move(handle));
  return response;
}

CloudTransport::Handle CloudTransport::take_handle() {
  const std::lock_guard lock(mutex_);
  if (idle_.empty()) return {CurlLibrary::get().init(), CurlLibrary::get().cleanup};
  Handle handle = std::move(idle_.back());
  idle_.pop_back();
  return handle;
}

void CloudTransport::keep_handle(Handle handle) {
  const std::lock_guard lock(mutex_);
  if (idle_.size() < kIdleConnectionsMax) idle_.push_back(std::move(handle));
}

}  // namespace muir::storage
