#include "server/client/schemas/schema_registry.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "wire/codec/json_members.h"

namespace muir::server {
namespace {

// Downloads one schema and its references from one URL, within one timeout.
class SchemaDownload {
 public:
  SchemaDownload(const RegistryClient& client, const std::string& prefix)
      : client_(client), prefix_(prefix), deadline_(std::chrono::steady_clock::now() + client.timeout()) {}

  SchemaRegistry::Found run(const std::string& id) {
    const bool is_guid = id.find('-') != std::string::npos;
    if (auto added = add({.path = {"schemas", is_guid ? "guids" : "ids", id}}, ""); !added) return added.error();
    const auto parsed = parse_payload_schema(type_.empty() ? "AVRO" : type_, texts_);
    if (!parsed) return client_error(parsed.error().message);
    return *parsed;
  }

  bool is_outage() const { return is_outage_; }
  std::size_t bytes() const { return bytes_; }

 private:
  static constexpr std::size_t kBytesMax = 2 * kSchemaBytesMax;

  ClientResult<boost::json::value> get(RegistryCall wanted) {
    wanted.prefix = prefix_;
    const auto response = client_.send(wanted, deadline_, kBytesMax);
    // One large schema must not stop the requests for the others.
    if (!response && response.error().kind == HttpCallError::Kind::too_large)
      return client_error(response.error().message);
    is_outage_ = !response || response->status > 500 || response->status == 429;
    if (!response) return client_error("the request to the registry failed: " + response.error().message);
    if (response->status == RegistryClient::kNoRegistry)
      return client_error("the cluster has no schema registry", wire::ErrorCode::UNSUPPORTED_VERSION);
    if (response->status == 404)
      return client_error(paths_.size() == 1 ? "the registry does not have it"
                                             : "the registry lacks one of its references");
    if (response->status == 401 || response->status == 403)
      return client_error(
          fmt::format("the registry denies access with status {}: check the credentials", response->status));
    if (response->status != 200)
      return client_error(fmt::format("the registry responded with status {}", response->status));
    bytes_ += response->body.size();
    if (bytes_ > kBytesMax) return client_error("it is too large with its references");
    boost::json::value body = json_members::parse_or_null(response->body);
    if (json_members::text(body, "schema").empty())
      return client_error("the response has no schema: check the URL of the registry");
    return body;
  }

  ClientResult<> add(const RegistryCall& wanted, const std::string& name) {
    if (!paths_.emplace(wanted.path, name).second) return {};
    if (paths_.size() > kSchemaReferencesMax + 1)
      return client_error(fmt::format("it has more than {} references", kSchemaReferencesMax));
    const auto body = get(wanted);
    if (!body) return body.error();
    if (paths_.size() == 1) type_ = json_members::text(*body, "schemaType");
    for (const auto& reference : json_members::list(*body, "references")) {
      const std::string subject(json_members::text(reference, "subject")),
          version = std::to_string(json_members::integer(reference, "version").value_or(0));
      auto added = add({.path = {"subjects", subject, "versions", version}, .query = {{"deleted", "true"}}},
                       std::string(json_members::text(reference, "name")));
      if (!added) return added;
    }
    texts_.push_back({name, std::string(json_members::text(*body, "schema"))});
    return {};
  }

  const RegistryClient& client_;
  const std::string& prefix_;
  const std::chrono::steady_clock::time_point deadline_;
  std::set<std::pair<std::vector<std::string>, std::string>> paths_;
  std::vector<SchemaText> texts_;
  std::string type_;
  std::size_t bytes_ = 0;
  bool is_outage_ = false;
};

}  // namespace

SchemaRegistry::SchemaRegistry(const RegistrySettings& settings) {
  for (const std::string& url : settings.urls) clients_.emplace_back(settings, url);
}

SchemaRegistry::SchemaRegistry(std::string bootstrap_servers, const Dialer& dialer)
    : cluster_(std::make_unique<operations::ClusterConnection>(
          std::move(bootstrap_servers), dialer, operations::ClusterConnection::Settings{std::chrono::seconds{15}})),
      clients_{RegistryClient(*cluster_)} {}

SchemaRegistry::Found SchemaRegistry::find(const std::string& id, const std::string& prefix, bool is_key,
                                           bool may_be_number) {
  const std::string key = cluster_ ? prefix + id : id;
  int& failures = failures_[(is_key ? 1 : 0) + (may_be_number ? 2 : 0)];
  std::unique_lock lock(mutex_);
  const auto now = Time::now();
  std::optional<Entry> expired;
  if (const auto cached = cache_.find(key); cached != cache_.end()) {
    if (now < cached->second.expiry) return cached->second.found;
    if (cached->second.found) expired = cached->second;
  }
  if (now >= failures_expiry_) {
    failures_ = {};
    failures_expiry_ = now + kPause;
  }
  if (failures >= kFailuresInPauseMax && !expired)
    return client_error("it was not requested, because the requests for many other ids have just failed");
  lock.unlock();
  Entry entry = load(id, prefix);
  lock.lock();
  if (!entry.found) {
    if (entry.found.error().code != wire::ErrorCode::UNSUPPORTED_VERSION) ++failures;
    if (expired) entry = {expired->found, Time::now() + kLifetime, expired->text_bytes};
  }
  remember(key, entry);
  return entry.found;
}

SchemaRegistry::Entry SchemaRegistry::load(const std::string& id, const std::string& prefix) {
  Entry entry;
  for (const RegistryClient& client : clients_) {
    std::unique_lock lock(mutex_);
    entry = outages_[&client];
    lock.unlock();
    if (Time::now() < entry.expiry) continue;
    SchemaDownload download(client, prefix);
    const Found found = download.run(id);
    if (found) return {found, Time::now() + kLifetime, download.bytes()};
    entry = {found, Time::now() + kPause};
    if (!download.is_outage()) break;
    lock.lock();
    outages_[&client] = entry;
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
