#include "server/client/schemas/schema_registry.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <boost/url/encode.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>
#include <fmt/format.h>

#include "server/runtime/http/url_fetch.h"
#include "wire/codec/json_members.h"

namespace muir::server {
namespace {

// Downloads one schema and its references from one URL, within one timeout.
class SchemaDownload {
 public:
  SchemaDownload(const RegistrySettings& settings, std::string url)
      : url_(std::move(url)),
        call_{.deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(settings.timeout_ms),
              .response_bytes_max = 2 * kSchemaBytesMax,
              .headers = settings.authorization,
              .trusted_pem = settings.trusted_pem} {}

  SchemaRegistry::Found run(const std::string& id) {
    const bool is_guid = id.find('-') != std::string::npos;
    if (auto added = add(fmt::format("/schemas/{}/{}", is_guid ? "guids" : "ids", id)); !added) return added.error();
    return parse_payload_schema(type_.empty() ? "AVRO" : type_, texts_);
  }

  bool is_outage() const { return is_outage_; }
  std::size_t bytes() const { return bytes_; }

 private:
  ClientResult<boost::json::value> get(const std::string& path) {
    const auto response = call_url(url_ + path, call_);
    // One large schema must not stop the requests for the others.
    if (!response && response.error().kind == HttpCallError::Kind::too_large)
      return client_error(response.error().message);
    is_outage_ = !response || response->status > 500 || response->status == 429;
    if (!response) return client_error("the request to the registry failed: " + response.error().message);
    if (response->status == 404)
      return client_error(paths_.size() == 1 ? "the registry does not have it"
                                             : "the registry lacks one of its references");
    if (response->status == 401 || response->status == 403)
      return client_error(
          fmt::format("the registry denies access with status {}: check the credentials", response->status));
    if (response->status != 200)
      return client_error(fmt::format("the registry responded with status {}", response->status));
    bytes_ += response->body.size();
    if (bytes_ > call_.response_bytes_max) return client_error("it is too large with its references");
    boost::json::value body = json_members::parse_or_null(response->body);
    if (json_members::text(body, "schema").empty())
      return client_error("the response has no schema: check the URL of the registry");
    return body;
  }

  ClientResult<> add(const std::string& path) {
    if (!paths_.insert(path).second) return {};
    if (paths_.size() > SchemaRegistry::kReferencesMax + 1)
      return client_error(fmt::format("it has more than {} references", SchemaRegistry::kReferencesMax));
    const auto body = get(path);
    if (!body) return body.error();
    if (paths_.size() == 1) type_ = json_members::text(*body, "schemaType");
    for (const auto& reference : json_members::list(*body, "references")) {
      if (type_ == "JSON") break;
      const std::string subject =
          boost::urls::encode(json_members::text(reference, "subject"), boost::urls::unreserved_chars);
      auto added = add(fmt::format("/subjects/{}/versions/{}?deleted=true", subject,
                                   json_members::integer(reference, "version").value_or(0)));
      if (!added) return added;
    }
    texts_.emplace_back(json_members::text(*body, "schema"));
    return {};
  }

  std::string url_;
  HttpCall call_;
  std::set<std::string> paths_;
  std::vector<std::string> texts_;
  std::string type_;
  std::size_t bytes_ = 0;
  bool is_outage_ = false;
};

}  // namespace

SchemaRegistry::Found SchemaRegistry::find(const std::string& id) {
  std::unique_lock lock(mutex_);
  const auto now = Time::now();
  std::optional<Entry> expired;
  if (const auto cached = cache_.find(id); cached != cache_.end()) {
    if (now < cached->second.expiry) return cached->second.found;
    if (cached->second.found) expired = cached->second;
  }
  if (now >= failures_expiry_) {
    failures_ = 0;
    failures_expiry_ = now + kPause;
  }
  if (failures_ >= kFailuresInPauseMax && !expired)
    return client_error("it was not requested, because the requests for many other ids have just failed");
  lock.unlock();
  Entry entry = load(id);
  lock.lock();
  if (!entry.found) {
    ++failures_;
    if (expired) entry = {expired->found, Time::now() + kLifetime, expired->text_bytes};
  }
  remember(id, entry);
  return entry.found;
}

SchemaRegistry::Entry SchemaRegistry::load(const std::string& id) {
  Entry entry;
  for (const std::string& url : settings_.urls) {
    std::unique_lock lock(mutex_);
    entry = outages_[url];
    lock.unlock();
    if (Time::now() < entry.expiry) continue;
    SchemaDownload download(settings_, url);
    const Found found = download.run(id);
    if (found) return {found, Time::now() + kLifetime, download.bytes()};
    entry = {found, Time::now() + kPause};
    if (!download.is_outage()) break;
    lock.lock();
    outages_[url] = entry;
  }
  return entry;
}

void SchemaRegistry::remember(const std::string& id, const Entry& entry) {
  cached_bytes_ += entry.text_bytes;
  cached_bytes_ -= std::exchange(cache_[id], entry).text_bytes;
  while (cache_.size() > kCachedMax || cached_bytes_ > kCachedBytesMax) {
    // The new entry stays, or each record with its id would cause a request.
    const auto first = std::ranges::min_element(
        cache_, {}, [&](const auto& one) { return std::pair(one.first == id, one.second.expiry); });
    cached_bytes_ -= first->second.text_bytes;
    cache_.erase(first);
  }
}

}  // namespace muir::server
