#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "auth/tls/tls_context.h"
#include "auth/tls/trust/revocations.h"
#include "server/config/broker_config.h"
#include "server/transport/file_stamp.h"
#include "wire/base/clock.h"

namespace muir::server {

// Returns the ssl.* settings of a listener.  On SASL_SSL, client certificates are requested only if the listener's own
// ssl.client.auth says so, because SASL authenticates the client there (KIP-684).
auth::TlsSettings tls_settings(const BrokerConfig& config, const Endpoint& listener);

// Returns the ssl.* settings with which this node connects to the listener of that name on other nodes.
auth::TlsSettings client_tls_settings(const BrokerConfig& config, const std::string& listener);

// Returns the error for the operator if those settings cannot be used.
ConfigError cannot_set_up_client(const std::string& listener, const auth::TlsError& why);

inline constexpr std::string_view kRevocationListKey = "muir.ssl.crl.location";

// The client certificates that a listener accepts, by the ids of auth/tls/trust/certificate_ids.h.
struct ListenerTrust {
  std::set<std::string, std::less<>> anchors;            // Empty if it requests none, or has no trust store.
  std::shared_ptr<const auth::Revocations> revocations;  // May be null.
};

// The TLS contexts of the listeners of a process, by listener name.  A value: changed settings create a new one.
// Creating one reads files and derives keys, so it blocks: do it at start or on the thread pool.
class ListenerTls {
 public:
  using Context = std::shared_ptr<const auth::TlsContext>;

  // Loads the contexts of all TLS listeners.  The error message names the listener that failed.
  static ConfigResult<ListenerTls> load(const BrokerConfig& config, const Clock& clock);

  // Like load(), but a listener whose settings and files have not changed keeps its context, and with it the TLS
  // sessions of its clients.
  static ConfigResult<ListenerTls> reload(const BrokerConfig& config, const ListenerTls& before, const Clock& clock);

  // Like reload(), for one listener.  The others keep their contexts.
  ConfigResult<ListenerTls> with_reloaded(std::string_view listener, const BrokerConfig& config,
                                          const Clock& clock) const;

  // Returns a copy in which the listener keeps its stores, and has its current revocation lists if they can be read.
  ListenerTls with_revocations(const std::string& listener, const BrokerConfig& config) const;

  // Returns a copy in which the listener has the context that it has in `other`, or none.
  ListenerTls with_context_of(const std::string& listener, const ListenerTls& other) const;

  // Returns null for a listener without TLS.
  Context of(std::string_view listener) const;
  const ListenerTrust* trust_of(std::string_view listener) const;

  // Checks whether this may replace `before` while the listeners run.  The error has Kafka's words.
  ConfigResult<> check_successor_of(const ListenerTls& before) const;

  std::vector<std::string> names() const;
  bool is_empty() const { return served_.empty(); }

 private:
  struct Served {
    Context context;
    std::vector<FileStamp> files;
    std::shared_ptr<const ListenerTrust> trust;
  };

  ConfigResult<> read(const Endpoint& listener, const BrokerConfig& config, const ListenerTls& before,
                      const Clock& clock);

  std::map<std::string, Served, std::less<>> served_;
};

}  // namespace muir::server
