#include "auth/tls/stores/pem.h"

#include <gmock/gmock.h>

#include "auth/tls/base/files_testing.h"

namespace muir::auth {
namespace {

using ::testing::HasSubstr;

std::string with_replacement(std::string text, std::string_view what, std::string_view by) {
  for (auto at = text.find(what); at != std::string::npos; at = text.find(what, at + by.size()))
    text.replace(at, what.size(), by);
  return text;
}

std::string as_utf_16(const std::string& text) {
  std::string out = "\xff\xfe";
  for (const char c : text) out.append({c, '\0'});
  return out;
}

std::string pem_failure_of(const std::string& text) {
  const auto key = read_pem_key(text, text, std::nullopt);
  return key ? "" : key.error().message;
}

// Each of these is read by Kafka too.
TEST(Pem, ReadsWhatPeopleAndWindowsSave) {
  const std::string text = test_file("key.pem") + test_file("chain.pem");
  const std::pair<const char*, std::string> forms[] = {
      {"as openssl writes it", text},
      {"line ends of Windows", with_replacement(text, "\n", "\r\n")},
      {"line ends of old Macs", with_replacement(text, "\n", "\r")},
      {"a byte-order mark", "\xef\xbb\xbf" + text},
      {"indented lines", with_replacement(text, "\n", "\n\t  ")},
      {"blanks at the ends of lines", with_replacement(text, "\n", "  \n")},
      {"empty lines", with_replacement(text, "\n", "\n\n")},
      {"one line", with_replacement(text, "\n", " ")},
      {"notes in a legacy code page", "Bag Attributes\n    friendlyName: M\xfcller\n" + text},
      {"headers", with_replacement(text, "CERTIFICATE-----\nMII", "CERTIFICATE-----\nComment: of x\n\nMII")},
      {"other labels", with_replacement(text, " CERTIFICATE", " X509 CERTIFICATE")},
      {"four dashes", with_replacement(text, "-----", "----")},
      {"no padding", with_replacement(text, "=\n", "\n")},
  };
  for (const auto& [name, form] : forms) {
    const auto key = read_pem_key(form, form, std::nullopt);
    ASSERT_TRUE(key) << name << ": " << key.error().message;
    EXPECT_EQ(key->chain.size(), 2u) << name;
    EXPECT_EQ(::X509_check_private_key(key->chain[0].get(), key->key.get()), 1) << name;
  }
}

TEST(Pem, RefusalNamesTheCause) {
  const std::string key = test_file("key.pem"), chain = test_file("chain.pem");
  EXPECT_THAT(pem_failure_of(as_utf_16(key + chain)), HasSubstr("UTF-16"));
  EXPECT_THAT(pem_failure_of(""), HasSubstr("empty"));
  EXPECT_THAT(pem_failure_of("\r\n \n"), HasSubstr("empty"));
  EXPECT_THAT(pem_failure_of(key), HasSubstr("no certificate"));
  EXPECT_THAT(pem_failure_of(chain), HasSubstr("no private key"));
  EXPECT_THAT(pem_failure_of(key + with_replacement(chain, "\n", "\xc2\xa0\n")),
              HasSubstr("certificate 1 of the PEM text is not base64"));
  EXPECT_THAT(pem_failure_of(key + chain.substr(0, 200)), HasSubstr("no certificate"));
}

}  // namespace
}  // namespace muir::auth
