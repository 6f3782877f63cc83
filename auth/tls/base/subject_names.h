#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <openssl/x509.h>

namespace muir::auth {

// The subject alternative names of a certificate as Java prints them, `[2, broker.example]`, sorted.
std::vector<std::string> alternative_names(const X509* certificate);

// Returns its DNS names and IP addresses.  Without a DNS name, clients take the common name instead.
std::vector<std::string> host_names(const X509* certificate);

std::optional<std::chrono::sys_seconds> expiry_of(const X509* certificate);

}  // namespace muir::auth
