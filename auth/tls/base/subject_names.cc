#include "auth/tls/base/subject_names.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <string_view>

#include <fmt/format.h>
#include <openssl/bio.h>
#include <openssl/x509v3.h>

#include "auth/tls/base/openssl_handles.h"

namespace muir::auth {

std::vector<std::string> alternative_names(const X509* certificate) {
  const GeneralNamesPtr names(
      static_cast<GENERAL_NAMES*>(::X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> texts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const std::unique_ptr<BIO, FreeWith<BIO_free>> text(::BIO_new(::BIO_s_mem()));
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    ::GENERAL_NAME_print(text.get(), const_cast<GENERAL_NAME*>(name));
    char* data = nullptr;
    const long size = ::BIO_get_mem_data(text.get(), &data);
    std::string_view value(data, static_cast<std::size_t>(size));
    value.remove_prefix(std::min(value.find(':') + 1, value.size()));  // OpenSSL's word for the kind.
    texts.push_back(fmt::format("[{}, {}]", name->type, value));
  }
  std::ranges::sort(texts);
  return texts;
}

std::vector<std::string> host_names(const X509* certificate) {
  constexpr std::size_t kKindBytes = 4;
  std::vector<std::string> hosts;
  bool has_dns_name = false;
  for (const std::string& name : alternative_names(certificate)) {
    has_dns_name |= name.starts_with("[2, ");
    if (name.starts_with("[2, ") || name.starts_with("[7, "))
      hosts.push_back(name.substr(kKindBytes, name.size() - kKindBytes - 1));
  }
  std::array<char, 256> common{};
  const X509_NAME* const subject = ::X509_get_subject_name(certificate);
  if (!has_dns_name && ::X509_NAME_get_text_by_NID(subject, NID_commonName, common.data(), common.size()) > 0)
    hosts.emplace_back(common.data());
  return hosts;
}

std::optional<std::chrono::sys_seconds> expiry_of(const X509* certificate) {
  std::tm time{};
  if (::ASN1_TIME_to_tm(::X509_get0_notAfter(certificate), &time) != 1) return std::nullopt;
  const std::chrono::sys_days day = std::chrono::year(1900 + time.tm_year) / (1 + time.tm_mon) / time.tm_mday;
  return day + std::chrono::hours(time.tm_hour) + std::chrono::minutes(time.tm_min) + std::chrono::seconds(time.tm_sec);
}

}  // namespace muir::auth
