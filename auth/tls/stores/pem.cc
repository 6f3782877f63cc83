#include "auth/tls/stores/pem.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/err.h>

#include "wire/base/read_file.h"

namespace muir::auth {
namespace {

constexpr std::string_view kBegin = "-BEGIN ";
constexpr std::string_view kEnd = "-END ";
constexpr std::size_t kLabelBytesMax = 32;  // A longer label has lost its dashes, and may contain the key.

struct Block {
  std::string_view label;
  std::string_view base64;
};

// The next block of `text` whose label ends with `what`, which is cut off the front; nothing when there is none.  As in
// Kafka any number of dashes will do.
std::optional<Block> next_block(std::string_view& text, std::string_view what) {
  for (;;) {
    const auto begin = text.find(kBegin);
    if (begin == std::string_view::npos) return std::nullopt;
    text.remove_prefix(begin + kBegin.size());
    const std::string_view label = text.substr(0, text.find('-'));
    text.remove_prefix(std::min(text.find_first_not_of('-', label.size()), text.size()));
    const auto end = text.find(kEnd);
    if (end == std::string_view::npos) return std::nullopt;
    std::string_view base64 = text.substr(0, end);
    while (base64.ends_with('-')) base64.remove_suffix(1);
    text.remove_prefix(end);
    if (label.ends_with(what)) return Block{label, base64};
  }
}

bool is_space(char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; }

// The digits, without the headers that may stand before them, `Name: value`.
std::string base64_digits(std::string_view text) {
  std::string digits;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.find(':') != std::string_view::npos) continue;
    std::ranges::copy_if(line, std::back_inserter(digits), [](char c) { return !is_space(c); });
  }
  while (digits.size() % 4 > 1) digits.push_back('=');
  return digits;
}

// Empty if it is no base64.
OwnedBytes decode_base64(std::string_view base64) {
  const std::string digits = base64_digits(base64);
  if (digits.size() % 4 != 0) return {};
  OwnedBytes bytes(digits.size() / 4 * 3);
  const int size =
      ::EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                        reinterpret_cast<const unsigned char*>(digits.data()), static_cast<int>(digits.size()));
  std::size_t padding = 0;
  while (padding < 2 && padding < digits.size() && digits[digits.size() - 1 - padding] == '=') ++padding;
  if (size <= 0 || static_cast<std::size_t>(size) < padding) return {};
  bytes.resize(static_cast<std::size_t>(size) - padding);
  return bytes;
}

// What a PEM text is not, that has no block of the kind looked for.
TlsError no_block(std::string_view text, std::string_view what) {
  if (is_utf_16(text)) return {"the PEM text is saved as UTF-16: save it as plain text (ASCII)"};
  if (std::ranges::all_of(text, is_space)) return {"the PEM text is empty"};
  return {fmt::format("there is no {} in the PEM text", what)};
}

TlsResult<KeyPtr> read_key(std::string_view text, const Password& password) {
  std::string_view rest = text;
  const auto block = next_block(rest, "PRIVATE KEY");
  if (!block) return no_block(text, "private key");
  OwnedBytes der = decode_base64(block->base64);
  KeyPtr key;
  if (block->label == "ENCRYPTED PRIVATE KEY") {
    if (!password) return TlsError{"the private key is encrypted, and no key password is given"};
    key = decrypt_private_key(der, *password);
    if (!key) return TlsError{"the private key cannot be decrypted: check the key password"};
  } else if (block->label == "PRIVATE KEY") {
    key = parse_private_key(der);
  } else if (block->label.size() <= kLabelBytesMax) {
    return TlsError{fmt::format("a private key of the type '{}' is not supported: convert it to PKCS#8", block->label)};
  }
  ::OPENSSL_cleanse(der.data(), der.size());
  if (!key) return TlsError{"the private key is damaged, or has an unknown type"};
  return key;
}

}  // namespace

TlsResult<std::vector<CertificatePtr>> read_pem_certificates(std::string_view text) {
  std::vector<CertificatePtr> certificates;
  std::string_view rest = text;
  while (const auto block = next_block(rest, "CERTIFICATE")) {
    const OwnedBytes der = decode_base64(block->base64);
    if (der.empty())
      return TlsError{fmt::format("certificate {} of the PEM text is not base64", certificates.size() + 1)};
    CertificatePtr certificate = parse_certificate(der);
    if (!certificate)
      return TlsError{fmt::format("certificate {} of the PEM text is damaged", certificates.size() + 1)};
    certificates.push_back(std::move(certificate));
  }
  if (certificates.empty()) return no_block(text, "certificate");
  return certificates;
}

TlsResult<std::vector<RevocationListPtr>> read_pem_revocation_lists(std::string_view text) {
  std::vector<RevocationListPtr> lists;
  std::string_view rest = text;
  while (const auto block = next_block(rest, "X509 CRL")) {
    const OwnedBytes der = decode_base64(block->base64);
    const auto* begin = reinterpret_cast<const unsigned char*>(der.data());
    lists.emplace_back(der.empty() ? nullptr : ::d2i_X509_CRL(nullptr, &begin, std::ssize(der)));
    ::ERR_clear_error();
    if (!lists.back()) return TlsError{fmt::format("revocation list {} of the PEM text is damaged", lists.size())};
  }
  // A list without its end, as in a file that is being written, must not silently end its revocations.
  std::size_t begun = 0;
  for (std::size_t at = 0; (at = text.find("BEGIN X509 CRL", at)) != std::string_view::npos; ++at) ++begun;
  if (begun > lists.size()) return TlsError{"a revocation list of the PEM text is incomplete"};
  if (lists.empty()) return no_block(text, "revocation list (X509 CRL)");
  return lists;
}

TlsResult<KeyEntry> read_pem_key(std::string_view certificate_chain, std::string_view key,
                                 const Password& key_password) {
  auto chain = read_pem_certificates(certificate_chain);
  if (!chain) return chain.error();
  auto private_key = read_key(key, key_password);
  if (!private_key) return private_key.error();
  return KeyEntry{"kafka", std::move(*private_key), std::move(*chain)};
}

}  // namespace muir::auth
