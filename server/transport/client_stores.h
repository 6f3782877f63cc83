#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "auth/tls/tls_client.h"
#include "server/transport/file_stamp.h"

namespace muir::server {

// The key store and the trust store of connections that this process opens.  They can be replaced: a connection takes
// them when it begins, and keeps them.
// Used from every thread: the mutex is held for the copy of a pointer, never while a file is read.
class ClientStores {
 public:
  // The stores as they were at one time.
  struct Version {
    std::shared_ptr<const auth::TlsClient> client;
    std::vector<FileStamp> files;
  };
  using VersionPtr = std::shared_ptr<const Version>;

  // Reads the stores, so it blocks.  `checks_host` is false if ssl.endpoint.identification.algorithm is empty.
  static auth::TlsResult<std::shared_ptr<ClientStores>> load(const auth::TlsSettings& settings, bool checks_host);

  explicit ClientStores(bool checks_host) : checks_host_(checks_host) {}

  VersionPtr get() const;
  void set(VersionPtr version);

  // Returns the current version if neither `settings` nor the files differ from it, else a new one.  Blocking.
  auth::TlsResult<VersionPtr> read(const auth::TlsSettings& settings) const;

  // Replaces the stores if their files have changed.  If the files are not usable, it keeps the stores and logs the
  // reason once.  `user` names the connections in the log.  Blocking.
  void follow_files(const std::string& user);

 private:
  const bool checks_host_;
  mutable std::mutex mutex_;
  VersionPtr current_;
  std::string logged_problem_;
};

}  // namespace muir::server
