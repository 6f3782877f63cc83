#pragma once

#include <vector>

#include "auth/tls/stores/store_contents.h"

namespace muir::auth {

// Installs `entry` as the key of one connection or of all of a context; false if OpenSSL refuses it.
bool use_key(SSL_CTX* context, const KeyEntry& entry);
bool use_key(SSL* connection, const KeyEntry& entry);

// Chooses between keys of different kinds (RSA, EC) in TLS 1.3: the kind that the client names first, as Java does.
// OpenSSL goes by its own order, so clients that trust the issuer of only one of the certificates would fail.
// Immutable; used from every shard at once.
class KeyChoice {
 public:
  explicit KeyChoice(std::vector<KeyEntry> keys) : keys_(std::move(keys)) {}

  // Makes the connections of `context` ask this, which must live as long.
  void install(SSL_CTX* context) const;

  // The key for the client of `connection`; null to leave the choice to OpenSSL.
  const KeyEntry* choose(SSL* connection) const;

 private:
  std::vector<KeyEntry> keys_;  // One of a kind.
};

}  // namespace muir::auth
