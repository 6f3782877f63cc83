#include "server/transport/proxy_header.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace muir::server {
namespace {

using namespace std::string_literals;
using ::testing::HasSubstr;

// Returns the size and the client of a header, "incomplete", or the error.
std::string parsed(std::string_view bytes) {
  const auto header = parse_proxy_header(as_bytes(bytes));
  if (!header) return header.error();
  if (!*header) return "incomplete";
  const auto& client = (*header)->client;
  return fmt::format("{} {}", (*header)->size, client ? fmt::format("{} {}", client->host, client->port) : "none");
}

std::string version_2(char command, char protocol, const std::string& rest) {
  return "\r\n\r\n\0\r\nQUIT\n"s + command + protocol + static_cast<char>(rest.size() >> 8) +
         static_cast<char>(rest.size() & 0xff) + rest;
}

std::string ipv4_addresses() { return "\xc0\x00\x02\x07\xc0\x00\x02\x01\xdc\x04\x23\x84"s; }

std::string encoded(const PeerAddress& client, const PeerAddress& server) {
  return std::string(as_text(encode_proxy_header(client, server)));
}

TEST(ProxyHeader, ReadsVersion1UpToTheEndOfTheLine) {
  EXPECT_EQ(parsed("PROXY TCP4 192.0.2.7 192.0.2.1 56324 9092\r\nrequest\r\n"), "43 192.0.2.7 56324");
  EXPECT_EQ(parsed("PROXY TCP6 2001:DB8::7 ::1 0 65535\r\n"), "36 2001:db8:0:0:0:0:0:7 0");
  EXPECT_EQ(parsed("PROXY TCP6 ::ffff:192.0.2.7 ::1 1 2\r\n"), "37 192.0.2.7 1");
  EXPECT_EQ(parsed("PROXY UNKNOWN\r\n"), "15 none");
  EXPECT_EQ(parsed("PROXY UNKNOWN ::1 ::1 1 2\r\n"), "27 none");
}

TEST(ProxyHeader, RefusesMalformedLines) {
  for (const std::string& words :
       {"TCP4 192.0.2.256 192.0.2.1 1 2"s, "TCP4 192.0.2.07 192.0.2.1 1 2"s, "TCP4 ::1 ::1 1 2"s,
        "TCP6 192.0.2.7 ::1 1 2"s, "TCP4 192.0.2.7 localhost 1 2"s, "TCP4 192.0.2.7\0x 192.0.2.1 1 2"s,
        "TCP6 ::1 ::1 65536 2"s, "TCP6 ::1 ::1 01 2"s, "TCP6 ::1 ::1 -1 2"s, "TCP6 ::1 ::1 1 2\n"s, "TCP6 ::1 ::1 1 "s})
    EXPECT_EQ(parsed("PROXY " + words + "\r\n"), "an address or a port is not valid") << words;
  EXPECT_THAT(parsed("PROXY TCP6 ::1  ::1 1 2\r\n"), HasSubstr("two addresses and two ports"));
  EXPECT_THAT(parsed("PROXY TCP6 ::1 ::1 1\r\n"), HasSubstr("two addresses and two ports"));
  EXPECT_THAT(parsed("PROXY UDP4 192.0.2.7 192.0.2.1 1 2\r\n"), HasSubstr("the protocol is not"));
  EXPECT_THAT(parsed("PROXY \r\n"), HasSubstr("the protocol is not"));
}

TEST(ProxyHeader, ReadsVersion2AndSkipsItsExtensions) {
  EXPECT_EQ(parsed(version_2(0x21, 0x11, ipv4_addresses()) + "request"), "28 192.0.2.7 56324");
  EXPECT_EQ(parsed(version_2(0x21, 0x11, ipv4_addresses() + "\x04\x00\x02xx"s)), "33 192.0.2.7 56324");
  const std::string host = "\x20\x01\x0d\xb8"s + std::string(11, '\0') + "\x07";
  EXPECT_EQ(parsed(version_2(0x21, 0x21, host + std::string(16, '\1') + "\x00\x05\x00\x06"s)),
            "52 2001:db8:0:0:0:0:0:7 5");
}

TEST(ProxyHeader, HasNoClientInHealthChecksAndOtherProtocols) {
  EXPECT_EQ(parsed(version_2(0x20, 0x00, "")), "16 none");
  EXPECT_EQ(parsed(version_2(0x20, 0x11, ipv4_addresses())), "28 none");
  EXPECT_EQ(parsed(version_2(0x21, 0x12, ipv4_addresses())), "28 none");
  EXPECT_EQ(parsed(version_2(0x21, 0x31, std::string(216, '\0'))), "232 none");
}

TEST(ProxyHeader, RefusesMalformedVersion2) {
  EXPECT_THAT(parsed(version_2(0x31, 0x11, ipv4_addresses())), HasSubstr("version or command"));
  EXPECT_THAT(parsed(version_2(0x22, 0x11, ipv4_addresses())), HasSubstr("version or command"));
  EXPECT_THAT(parsed(version_2(0x21, 0x41, ipv4_addresses())), HasSubstr("family or transport"));
  EXPECT_THAT(parsed(version_2(0x21, 0x13, ipv4_addresses())), HasSubstr("family or transport"));
  EXPECT_THAT(parsed(version_2(0x21, 0x11, ipv4_addresses().substr(1))), HasSubstr("too short"));
  EXPECT_THAT(parsed(version_2(0x21, 0x21, ipv4_addresses())), HasSubstr("too short"));
}

TEST(ProxyHeader, LimitsTheSize) {
  EXPECT_EQ(parsed("PROXY UNKNOWN " + std::string(91, 'x') + "\r\n"), "107 none");
  EXPECT_THAT(parsed("PROXY UNKNOWN " + std::string(92, 'x') + "\r"), HasSubstr("longer than 107"));
  EXPECT_EQ(parsed(version_2(0x20, 0x00, std::string(4080, 'x'))), "4096 none");
  EXPECT_THAT(parsed(version_2(0x20, 0x00, std::string(4081, 'x')).substr(0, 16)), HasSubstr("larger than 4096"));
}

TEST(ProxyHeader, WaitsForTheRestOfEveryBeginning) {
  for (const std::string& header : {"PROXY TCP6 ::1 ::1 1 2\r\n"s, version_2(0x21, 0x11, ipv4_addresses())})
    for (std::size_t size = 0; size < header.size(); ++size) EXPECT_EQ(parsed(header.substr(0, size)), "incomplete");
}

TEST(ProxyHeader, RefusesKafkaAndTlsAtTheFirstByte) {
  for (const std::string& first : {"\0"s, "\x16"s}) EXPECT_THAT(parsed(first), HasSubstr("does not begin with"));
}

TEST(ProxyHeader, WritesVersion2) {
  EXPECT_EQ(encoded({"192.0.2.7", 56324}, {"192.0.2.1", 9092}), version_2(0x21, 0x11, ipv4_addresses()));
  EXPECT_EQ(parsed(encoded({"192.0.2.7", 5}, {"::1", 6})), "52 192.0.2.7 5");
  EXPECT_EQ(parsed(encoded({"2001:db8:0:0:0:0:0:7", 5}, {"192.0.2.1", 6})), "52 2001:db8:0:0:0:0:0:7 5");
  EXPECT_EQ(encoded({"name", 5}, {"::1", 6}), version_2(0x20, 0x00, ""));
}

}  // namespace
}  // namespace muir::server
