#include "auth/tls/stores/store_identity.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <strings.h>

#include "auth/tls/base/distinguished_name.h"
#include "auth/tls/base/subject_names.h"

namespace muir::auth {

void StoreIdentity::add(const KeyEntry& entry) {
  X509* const own = entry.chain.front().get();
  entries_.push_back({entry.alias, distinguished_name(::X509_get_subject_name(own)), alternative_names(own)});
}

TlsResult<> StoreIdentity::check_successor_of(const StoreIdentity& before, const TlsSettings& settings_before,
                                              const TlsSettings& settings) const {
  const auto trusts = [](const TlsSettings::Store& store) { return store.location || store.certificates; };
  if (!trusts(settings_before.truststore) && trusts(settings.truststore))
    return TlsError{"Cannot add SSL truststore to an existing listener for which no truststore was configured."};
  if (entries_.size() != before.entries_.size())
    return TlsError{
        fmt::format("Keystore entries do not match, existing store contains {} entries, new store contains {} entries",
                    before.entries_.size(), entries_.size())};
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    const Names &old = before.entries_[i], &now = entries_[i];
    if (!settings.allow_dn_changes && ::strcasecmp(old.distinguished_name.c_str(), now.distinguished_name.c_str()) != 0)
      return TlsError{fmt::format(
          "Keystore DistinguishedName does not match:  existing={{alias={}, DN={}}}, new={{alias={}, DN={}}}",
          old.alias, old.distinguished_name, now.alias, now.distinguished_name)};
    if (!settings.allow_san_changes && !std::ranges::includes(now.alternative_names, old.alternative_names))
      return TlsError{fmt::format(
          "Keystore SubjectAltNames do not match:  existing={{alias={}, SAN=[{}]}}, new={{alias={}, SAN=[{}]}}",
          old.alias, fmt::join(old.alternative_names, ", "), now.alias, fmt::join(now.alternative_names, ", "))};
  }
  return {};
}

}  // namespace muir::auth
