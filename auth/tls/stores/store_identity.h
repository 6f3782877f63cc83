#pragma once

#include <string>
#include <vector>

#include "auth/tls/base/tls_error.h"
#include "auth/tls/base/tls_settings.h"
#include "auth/tls/stores/store_contents.h"

namespace muir::auth {

// The names in the certificates of a key store.  Peers and ACLs depend on them, so a running process keeps them.
class StoreIdentity {
 public:
  // `entry` has a certificate.
  void add(const KeyEntry& entry);

  // Checks whether stores with `settings` may replace `before` while they are in use (KIP-226): no new trust store, the
  // same number of certificates, and no other names unless ssl.allow.dn.changes and ssl.allow.san.changes say so.
  TlsResult<> check_successor_of(const StoreIdentity& before, const TlsSettings& settings_before,
                                 const TlsSettings& settings) const;

 private:
  struct Names {
    std::string alias;
    std::string distinguished_name;
    std::vector<std::string> alternative_names;  // Sorted.
  };

  std::vector<Names> entries_;
};

}  // namespace muir::auth
