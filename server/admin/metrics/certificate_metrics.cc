#include "server/admin/metrics/certificate_metrics.h"

#include <algorithm>
#include <chrono>
#include <map>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "auth/tls/base/distinguished_name.h"
#include "auth/tls/base/subject_names.h"
#include "server/net/current_tls.h"
#include "server/proxy/route_maker.h"
#include "server/transport/client_stores.h"

namespace muir::server {
namespace {

using Expiries = std::map<Labels, std::chrono::sys_seconds>;

// The certificates of an RSA key and an EC key may have the same subject.  The earlier time counts.
void add_certificate(const X509* certificate, const Labels& labels, Expiries& expiries) {
  const auto expiry = auth::expiry_of(certificate);
  if (!expiry) return;
  const std::string subject = auth::distinguished_name(::X509_get_subject_name(certificate));
  auto& earliest = expiries.try_emplace(labels.with("subject", subject), *expiry).first->second;
  earliest = std::min(earliest, *expiry);
}

// An unused connection has just the keys that are in use, whatever the files contain by now.
void add_chains(const auth::SslPtr& connection, std::string_view use, std::string_view listener, Expiries& expiries) {
  if (!connection) return;
  const Labels labels{{"listener", listener}, {"use", use}};
  for (long key = SSL_CERT_SET_FIRST; SSL_set_current_cert(connection.get(), key) == 1; key = SSL_CERT_SET_NEXT) {
    add_certificate(::SSL_get_certificate(connection.get()), labels, expiries);
    STACK_OF(X509)* issuers = nullptr;
    SSL_get0_chain_certs(connection.get(), static_cast<void*>(&issuers));
    for (int i = 0; i < sk_X509_num(issuers); ++i) add_certificate(sk_X509_value(issuers, i), labels, expiries);
  }
}

Task<void> find_upstream_stores(const ProxyServices& proxy, CurrentTls::Clients& clients) {
  clients.merge(upstream_stores(proxy.of_this_shard().routes));
  co_return;
}

}  // namespace

void write_certificate_metrics(Exposition& out, const MetricSources& sources, const auth::TlsContext* admin_tls) {
  constexpr std::string_view kName = "muir_certificate_expiry_timestamp_seconds";
  if (!out.wants(kName)) return;
  const Services& services = sources.services;
  const auto listeners = services.get<CurrentTls>().get();
  CurrentTls::Clients clients = services.get<CurrentTls>().clients();
  if (services.has<ProxyServices>()) {
    const auto find = [&] { return find_upstream_stores(services.get<ProxyServices>(), clients); };
    sources.run_on(*services.shards.front(), find);
  }
  Expiries expiries;
  for (const std::string& name : listeners->names())
    add_chains(listeners->of(name)->new_connection(), "server", name, expiries);
  for (const auto& [name, stores] : clients)
    add_chains(stores->get()->client->new_connection(""), "client", name, expiries);
  if (admin_tls != nullptr) add_chains(admin_tls->new_connection(), "server", "MUIR_ADMIN", expiries);
  ::ERR_clear_error();  // This thread may serve an HTTPS connection.
  auto& family = out.gauge(kName, "When a certificate that this process presents expires, in seconds since 1970.");
  for (const auto& [labels, expiry] : expiries) family.add(labels, expiry.time_since_epoch().count());
}

}  // namespace muir::server
