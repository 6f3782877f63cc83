#include "auth/acl/network.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include <arpa/inet.h>
#include <fmt/format.h>

#include "wire/base/java_integer.h"

namespace muir::auth {
namespace {

constexpr unsigned kIpv4PrefixMax = 32;
constexpr int kIpv6PrefixMax = 128;

bool is_ipv6(std::string_view text) { return text.find(':') != text.npos; }

// A decimal number of one to `digits_max` digits off the front of `text`.
std::optional<unsigned> take_number(std::string_view& text, std::size_t digits_max) {
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  if (digits == 0 || digits > digits_max) return std::nullopt;
  unsigned value = 0;
  std::from_chars(text.begin(), text.begin() + digits, value);
  text.remove_prefix(digits);
  return value;
}

// The four numbers of an address such as 10.0.0.1, which may exceed 255, off the front of `text`.
std::optional<std::array<unsigned, 4>> take_dotted(std::string_view& text) {
  std::array<unsigned, 4> numbers{};
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    if (i > 0) {
      if (!text.starts_with('.')) return std::nullopt;
      text.remove_prefix(1);
    }
    const auto number = take_number(text, 3);
    if (!number) return std::nullopt;
    numbers[i] = *number;
  }
  return numbers;
}

// As Java reads one: in brackets or not, with or without the number of an interface.
template <class Address>
bool read_ipv6(std::string_view text, Address& address) {
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  if (const auto percent = text.find('%'); percent != text.npos) {
    const std::string_view scope = text.substr(percent + 1);
    if (scope.empty() || scope.find_first_not_of("0123456789") != scope.npos) return false;
    text = text.substr(0, percent);
  }
  return inet_pton(AF_INET6, std::string(text).c_str(), address.data()) == 1;
}

bool is_mapped_ipv4(const std::array<unsigned char, 16>& address) {
  return std::all_of(address.begin(), address.begin() + 10, [](unsigned char byte) { return byte == 0; }) &&
         address[10] == 0xff && address[11] == 0xff;
}

}  // namespace

BasicResult<Network, std::string> Network::parse(std::string_view text) {
  return is_ipv6(text) ? parse_ipv6(text) : parse_ipv4(text);
}

BasicResult<Network, std::string> Network::parse_ipv4(std::string_view text) {
  std::string_view rest = text;
  const auto numbers = take_dotted(rest);
  const bool has_slash = rest.starts_with('/');
  if (has_slash) rest.remove_prefix(1);
  const auto prefix = take_number(rest, 2);
  if (!numbers || !has_slash || !prefix || !rest.empty()) return fmt::format("Could not parse [{}]", text);
  Address address{};
  for (std::size_t i = 0; i < numbers->size(); ++i) {
    if ((*numbers)[i] > 255) return fmt::format("Value [{}] not in range [0,255]", (*numbers)[i]);
    address[i] = static_cast<unsigned char>((*numbers)[i]);
  }
  if (*prefix > kIpv4PrefixMax) return fmt::format("Value [{}] not in range [0,{}]", *prefix, kIpv4PrefixMax);
  return Network(false, address, *prefix);
}

BasicResult<Network, std::string> Network::parse_ipv6(std::string_view text) {
  const auto slash = text.find('/');
  const auto prefix = slash == text.npos ? std::nullopt : parse_java_integer<int>(text.substr(slash + 1));
  if (!prefix) return fmt::format("Could not parse [{}] - invalid prefix length", text);
  if (*prefix < 0 || *prefix > kIpv6PrefixMax)
    return fmt::format("Could not parse [{}] - prefix length must be between 0 and {}", text, kIpv6PrefixMax);
  Address address{};
  const std::string_view before = text.substr(0, slash);
  if (!read_ipv6(before, address)) return fmt::format("Could not parse [{}]", before);
  if (is_mapped_ipv4(address)) return fmt::format("Could not parse [{}] - not an IPv6 address", before);
  return Network(true, address, static_cast<std::size_t>(*prefix));
}

bool Network::contains(std::string_view text) const {
  if (is_ipv6(text) != is_ipv6_) return false;
  Address address{};
  if (is_ipv6_) {
    // A link-local client has the name of an interface behind its address.
    if (!read_ipv6(text.substr(0, text.find('%')), address)) return false;
  } else {
    if (inet_pton(AF_INET, std::string(text).c_str(), address.data()) != 1 || address == Address{}) return false;
  }
  const std::size_t whole = prefix_bits_ / 8;
  if (!std::equal(address.begin(), address.begin() + static_cast<std::ptrdiff_t>(whole), address_.begin()))
    return false;
  const std::size_t left = prefix_bits_ % 8;
  return left == 0 || (address[whole] ^ address_[whole]) >> (8 - left) == 0;
}

}  // namespace muir::auth
