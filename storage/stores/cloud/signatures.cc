#include "storage/stores/cloud/signatures.h"

#include <array>
#include <ctime>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "wire/codec/base64.h"

namespace muir::storage {
namespace {

std::string digest_by(const EVP_MD* type, ByteView bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, type, nullptr) != 1) ERR_clear_error();
  return {digest.begin(), digest.begin() + size};
}

std::string hmac_sha256(std::string_view key, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()),
       text.size(), digest.data(), &size);
  return {digest.begin(), digest.begin() + size};
}

std::string lower_hex(std::string_view bytes) {
  std::string hex;
  for (const char byte : bytes) hex += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return hex;
}

std::string utc_text(std::int64_t ms, const char* format) {
  const std::time_t seconds = ms / 1000;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), format, &parts)};
}

std::string signed_names(const CloudFields& headers) {
  std::string names;
  for (const auto& header : headers) names += (names.empty() ? "" : ";") + header.first;
  return names;
}

}  // namespace

std::string sha256_hex(ByteView bytes) { return lower_hex(digest_by(EVP_sha256(), bytes)); }

std::string md5_base64(ByteView bytes) { return wire::to_base64(muir::as_bytes(digest_by(EVP_md5(), bytes))); }

std::string SigV4Signer::timestamp() const { return utc_text(now_ms, "%Y%m%dT%H%M%SZ"); }

std::string SigV4Signer::scope() const {
  return fmt::format("{}/{}/{}/aws4_request", utc_text(now_ms, "%Y%m%d"), region, service);
}

std::string SigV4Signer::signature_of(const CloudRequest& request) const {
  std::string canonical = fmt::format("{}\n{}\n{}\n", request.method, request.url.path.empty() ? "/" : request.url.path,
                                      query_of(request.query));
  for (const auto& [name, value] : request.headers) canonical += fmt::format("{}:{}\n", name, value);
  const std::string stated = field_of(request.headers, "x-amz-content-sha256");
  canonical +=
      fmt::format("\n{}\n{}", signed_names(request.headers), stated.empty() ? sha256_hex(request.body) : stated);
  std::string key = hmac_sha256("AWS4" + credentials.secret, utc_text(now_ms, "%Y%m%d"));
  for (const std::string_view part : {region, service, std::string_view("aws4_request")}) key = hmac_sha256(key, part);
  return lower_hex(hmac_sha256(
      key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", timestamp(), scope(), sha256_hex(muir::as_bytes(canonical)))));
}

void SigV4Signer::sign(CloudRequest& request) const {
  request.headers["host"] = request.url.authority;
  request.headers["x-amz-date"] = timestamp();
  if (!credentials.token.empty()) request.headers["x-amz-security-token"] = credentials.token;
  request.headers.emplace(
      "authorization", fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}", credentials.id,
                                   scope(), signed_names(request.headers), signature_of(request)));
}

std::string http_date(std::int64_t now_ms) { return utc_text(now_ms, "%a, %d %b %Y %H:%M:%S GMT"); }

void sign_with_shared_key(CloudRequest& request, const std::string& account, std::string_view key) {
  const CloudFields& headers = request.headers;
  // The empty lines stand for standard headers that no request here has.
  std::string text =
      fmt::format("{}\n\n\n{}\n{}\n{}\n\n\n\n\n\n{}\n", request.method,
                  request.body.empty() ? "" : std::to_string(request.body.size()), field_of(headers, "content-md5"),
                  field_of(headers, "content-type"), field_of(headers, "range"));
  for (const auto& [name, value] : headers)
    if (name.starts_with("x-ms-")) text += fmt::format("{}:{}\n", name, value);
  text += fmt::format("/{}{}", account, request.url.path);
  for (const auto& [name, value] : request.query) text += fmt::format("\n{}:{}", name, value);
  request.headers["authorization"] =
      fmt::format("SharedKey {}:{}", account, wire::to_base64(muir::as_bytes(hmac_sha256(key, text))));
}

}  // namespace muir::storage
