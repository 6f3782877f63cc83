#include "server/replica/encryption/transit_response.h"

#include <algorithm>
#include <charconv>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <openssl/crypto.h>

#include "wire/codec/base64.h"

namespace muir::server {
namespace {

constexpr std::size_t kCiphertextBytesMax = 1024;
constexpr std::size_t kReasonBytesMax = 200;
constexpr unsigned kStatusOk = 200;
constexpr unsigned kStatusBadRequest = 400;
constexpr unsigned kStatusForbidden = 403;
constexpr std::size_t kTransitSecretBytesMax = 8 << 10;
constexpr std::chrono::seconds kTransitLeaseMax = std::chrono::hours(24 * 365);

std::string_view text_at(const boost::json::value& root, std::string_view pointer) {
  Error error;
  const boost::json::value* const value = root.find_pointer(pointer, error);
  return value != nullptr && value->is_string() ? std::string_view(value->get_string()) : std::string_view();
}

std::chrono::seconds lease_in(const boost::json::value& root) {
  Error error;
  const boost::json::value* const value = root.find_pointer("/auth/lease_duration", error);
  const std::chrono::seconds lease{value != nullptr && value->is_int64() ? value->get_int64() : 0};
  return std::clamp(lease, std::chrono::seconds(0), kTransitLeaseMax);
}

storage::TenantKeyPtr key_from_base64(std::string_view text) {
  constexpr std::size_t kBytes = storage::TenantKey::kBytes;
  auto bytes = wire::from_base64(text);
  if (!bytes || bytes->size() != kBytes) return nullptr;
  const std::span<const unsigned char, kBytes> secret(reinterpret_cast<const unsigned char*>(bytes->data()), kBytes);
  auto key = std::make_shared<const storage::TenantKey>(secret);
  OPENSSL_cleanse(bytes->data(), kBytes);
  return key;
}

TransitError transit_error_of(unsigned status, std::string_view reason) {
  auto kind = status == kStatusForbidden ? TransitError::Kind::denied : TransitError::Kind::failed;
  if (status == kStatusBadRequest && !reason.empty())
    kind = reason == "encryption key not found" ? TransitError::Kind::no_key : TransitError::Kind::rejected;
  std::string shown(reason.substr(0, kReasonBytesMax));
  std::ranges::replace_if(shown, [](char letter) { return letter < ' ' || letter > '~'; }, ' ');
  return {kind, fmt::format("status {} {}", status, shown)};
}

}  // namespace

TransitResult<TransitResponse> parse_transit_response(unsigned status, std::string_view body) {
  Error error;
  const boost::json::value root = boost::json::parse(body, error);
  if (status != kStatusOk) return transit_error_of(status, text_at(root, "/errors/0"));
  const std::string_view ciphertext = text_at(root, "/data/ciphertext");
  const std::string_view token = text_at(root, "/auth/client_token");
  return TransitResponse{std::string(transit_version_of(ciphertext) == 0 ? std::string_view() : ciphertext),
                         key_from_base64(text_at(root, "/data/plaintext")),
                         std::string(is_transit_secret(token) ? token : std::string_view()), lease_in(root)};
}

bool is_transit_secret(std::string_view text) {
  const auto is_visible = [](char letter) { return letter > ' ' && letter <= '~'; };
  return !text.empty() && text.size() <= kTransitSecretBytesMax && std::ranges::all_of(text, is_visible);
}

std::uint32_t transit_version_of(std::string_view ciphertext) {
  constexpr std::string_view kPrefix = "vault:v";
  if (!ciphertext.starts_with(kPrefix) || ciphertext.size() > kCiphertextBytesMax) return 0;
  const char* const end = ciphertext.data() + ciphertext.size();
  std::uint32_t version = 0;
  const std::string_view rest(std::from_chars(ciphertext.data() + kPrefix.size(), end, version).ptr, end);
  return rest.starts_with(':') && wire::from_base64(rest.substr(1)) ? version : 0;
}

}  // namespace muir::server
