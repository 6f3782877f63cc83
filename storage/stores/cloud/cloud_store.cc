#include "storage/stores/cloud/cloud_store.h"

#include <algorithm>

#include <fmt/format.h>

#include "storage/stores/cloud/signatures.h"
#include "storage/stores/object_name.h"
#include "wire/base/stoppable_sleep.h"

namespace muir::storage {
namespace {

StoreError error_about(const CloudRequest& request, StoreError::Kind kind, std::string_view why) {
  return {kind, fmt::format("{} {}: {}", request.method, request.url.to_string(), why)};
}

bool reports_expired_token(const HttpCallResponse& response) {
  return response.status == 401 || xml_text_at(response.body, "Error/Code") == "ExpiredToken";
}

}  // namespace

CloudStore::CloudStore(CloudSettings settings, std::unique_ptr<CloudTransport> transport)
    : settings_(std::move(settings)),
      transport_(std::move(transport)),
      credentials_([this] { return settings_.credentials(*transport_); }, system_clock()) {}

CloudRequest CloudStore::request_for(std::string method, const std::string& name, CloudFields query,
                                     ByteView body) const {
  CloudRequest request{std::move(method), settings_.bucket, std::move(query), {}, body};
  if (!name.empty()) request.url = request.url.below(uri_escaped(name, "/"));
  if (request.method != "PUT") return request;
  if (std::string checksum = md5_base64(body); !checksum.empty()) request.headers["content-md5"] = std::move(checksum);
  return request;
}

StoreResult<HttpCallResponse> CloudStore::attempt(CloudRequest request, const char* element, Instant deadline,
                                                  HttpCallResponse& failed) {
  const auto credentials = credentials_.get();
  if (!credentials) return credentials.error();
  authenticate(request, *credentials);
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - system_clock().now());
  auto response = transport_->send(request, std::min(left, settings_.attempt_timeout));
  if (!response || (response->is_success() && (element == nullptr || xml_text_at(response->body, element))))
    return response;
  StoreError error = error_of_response(*response, Redaction(request, credentials->secret));
  failed = std::move(*response);
  // Listing uploads is an optional permission, so its rejection says nothing about the credentials.
  const bool is_optional = request.method == "GET" && request.query.contains("uploads");
  if (error.kind == StoreError::Kind::rejected && !is_optional) credentials_.renew_soon();
  return error;
}

StoreResult<HttpCallResponse> CloudStore::call(const CloudRequest& request, const char* element) {
  const Instant deadline = system_clock().now() + settings_.call_timeout;
  const int attempts_max = settings_.retries.attempts_max * (request.continues_upload ? 2 : 1);
  for (int count = 1;; ++count) {
    HttpCallResponse failed;
    auto response = attempt(request, element, deadline, failed);
    if (response) return response;
    const StoreError& error = response.error();
    auto pause = settings_.retries.pause_after(count, failed, system_clock().wall_ms());
    const bool renews = count == 1 && reports_expired_token(failed);
    if (renews) pause += std::chrono::milliseconds(CredentialCache::kPauseMsMin);
    if ((error.kind != StoreError::Kind::unavailable && !renews) || count >= attempts_max ||
        system_clock().now() + pause >= deadline ||
        !sleep_unless_stopped(pause, transport_->cancellation().get_token()))
      return error_about(request, error.kind, error.message);
  }
}

StoreResult<> CloudStore::execute(const CloudRequest& request, const char* element) {
  if (const auto response = call(request, element); !response) return response.error();
  return {};
}

StoreResult<std::uint64_t> CloudStore::put(const std::string& name, const Source& source) {
  if (auto valid = check_object_name(name); !valid) return valid.error();
  PartReader parts(source, settings_.part_bytes);
  if (auto first = parts.advance(); !first) return first.error();
  if (parts.is_last()) {
    CloudRequest request = request_for("PUT", name, {}, parts.part());
    request.headers.merge(creation_headers());
    if (auto stored = execute(request); !stored) return stored.error();
  } else if (auto stored = put_parts(name, parts); !stored) {
    return stored.error();
  }
  return parts.total_bytes();
}

StoreResult<> CloudStore::read(const std::string& name, std::uint64_t position, MutableByteView into) {
  if (auto valid = check_object_name(name); !valid || into.empty()) return valid;
  CloudRequest request = request_for("GET", name);
  const std::uint64_t last = position + into.size() - 1;
  request.headers["range"] = fmt::format("bytes={}-{}", position, last);
  request.into = into;
  const auto response = call(request);
  if (!response) return response.error();
  const std::string range = field_of(response->headers, "content-range");
  const bool is_as_stated =
      range.starts_with(fmt::format("bytes {}-{}/", position, position + response->filled_bytes - 1));
  if (response->is_too_large || (response->status == 206 ? !is_as_stated : position != 0))
    return error_about(request, StoreError::Kind::unavailable, "the response does not have the requested range");
  if (response->filled_bytes == into.size()) return {};
  return error_about(request, StoreError::Kind::damaged, fmt::format("the object ends before byte {}", last));
}

StoreResult<OwnedBytes> CloudStore::get(const std::string& name, std::size_t bytes_max) {
  if (auto valid = check_object_name(name); !valid) return valid.error();
  CloudRequest request = request_for("GET", name);
  request.response_bytes_max = bytes_max;
  const auto response = call(request);
  if (!response) return response.error();
  if (response->is_too_large)
    return error_about(request, StoreError::Kind::damaged,
                       fmt::format("the object is larger than {} bytes", bytes_max));
  const ByteView bytes = muir::as_bytes(response->body);
  return OwnedBytes(bytes.begin(), bytes.end());
}

StoreResult<> CloudStore::remove(const std::string& name) {
  if (auto valid = check_object_name(name); !valid) return valid;
  // The parts go first, so that a late request cannot complete them after the deletion.
  if (auto parts = remove_parts(name); !parts) return parts;
  auto removed = execute(request_for("DELETE", name));
  if (!removed && removed.error().kind == StoreError::Kind::not_found) return {};
  return removed;
}

StoreResult<> CloudStore::list(const std::string& prefix, const std::function<void(const ObjectInfo&)>& visit) {
  std::string token;
  do {
    const auto listed = list_page(prefix, token);
    if (!listed) return listed.error();
    const std::optional<ListingPage>& page = *listed;
    if (!page || (!token.empty() && page->next == token))
      return error_about(request_for("GET", ""), StoreError::Kind::unavailable, "the list of objects is malformed");
    for (const ObjectInfo& object : page->objects)
      if (object.name.starts_with(prefix) && !object.name.ends_with('/')) visit(object);
    token = page->next;
  } while (!token.empty());
  return {};
}

}  // namespace muir::storage
