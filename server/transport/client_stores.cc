#include "server/transport/client_stores.h"

#include <utility>

#include "server/runtime/log.h"

namespace muir::server {

auth::TlsResult<std::shared_ptr<ClientStores>> ClientStores::load(const auth::TlsSettings& settings, bool checks_host) {
  auto stores = std::make_shared<ClientStores>(checks_host);
  auto first = stores->read(settings);
  if (!first) return first.error();
  stores->set(std::move(*first));
  return stores;
}

ClientStores::VersionPtr ClientStores::get() const {
  const std::lock_guard lock(mutex_);
  return current_;
}

void ClientStores::set(VersionPtr version) {
  const std::lock_guard lock(mutex_);
  current_.swap(version);
  logged_problem_.clear();
}

auth::TlsResult<ClientStores::VersionPtr> ClientStores::read(const auth::TlsSettings& settings) const {
  std::vector<FileStamp> files = stamps_of(settings);  // Taken first, so that a later change is detected.
  VersionPtr current = get();
  if (current && current->files == files && current->client->settings() == settings) return current;
  auto client = auth::TlsClient::create(settings, checks_host_);
  if (!client) return client.error();
  return std::make_shared<const Version>(Version{std::move(*client), std::move(files)});
}

void ClientStores::follow_files(const std::string& user) {
  const VersionPtr before = get();
  auto next = read(before->client->settings());
  if (next && *next == before) return;
  if (next) {
    set(std::move(*next));
    log_info("Reloaded the TLS certificates of outgoing connections", field("of", user));
    return;
  }
  const std::string& problem = next.error().message;
  std::unique_lock lock(mutex_);
  if (std::exchange(logged_problem_, problem) == problem) return;
  lock.unlock();
  log_error("TLS of outgoing connections was not replaced", field("of", user), field("why", problem));
}

}  // namespace muir::server
