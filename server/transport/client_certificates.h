#pragma once

#include <memory>
#include <string>

namespace muir::auth {
class Revocations;
}

namespace muir::server {

class Transport;

// These two call auth::TlsFilter's use_revocations() and peer_certificate_ids() for a transport of tls_transport().
// They do nothing for any other.
void reject_revoked(Transport& transport, std::shared_ptr<const auth::Revocations> revocations);
std::string client_certificate_ids(Transport& transport);

}  // namespace muir::server
