// Any bytes as a response of a store or of a service for credentials, alone and inside the expected documents.
// fuzz runs: 20000
#include <algorithm>
#include <cstdlib>
#include <string>

#include "storage/stores/cloud/aws_profiles.h"
#include "storage/stores/cloud/cloud_documents.h"
#include "storage/stores/cloud/google_credentials.h"
#include "wire/http/response_receiver.h"

namespace muir::storage {
namespace {

// Each $ stands for the input.
constexpr std::string_view kFuzzedDocuments[] = {
    "$",
    "<Error><Code>$</Code><Region>$</Region><Message>$</Message><RequestId>$</RequestId></Error>",
    ("<ListBucketResult><Contents><Key>a</Key><Size>1$</Size><LastModified>2020-01-01T00:00:0$</LastModified>"
     "</Contents></ListBucketResult>"),
    "<EnumerationResults><Blobs><Blob><Name>$</Name><Properties>$</Properties></Blob></Blobs></EnumerationResults>",
    "<ListMultipartUploadsResult><Upload><Key>a</Key>$</Upload></ListMultipartUploadsResult>",
    "<a><b><Credentials>$</Credentials></b></a>",
    R"({"AccessKeyId":"a","SecretAccessKey":"b","Expiration":"$","access_token":"c","expires_in":"$"})",
    R"({"type":"service_account","token_uri":"https://a.invalid","client_email":"a","private_key":"$"})",
    R"({"type":"external_account","token_url":"$","credential_source":{"file":"$"},"expireTime":"$"})",
};

void parse_as_everything(const std::string& document) {
  parse_s3_listing(document);
  parse_azure_listing(document);
  parse_upload_ids(document, "a");
  parse_sts_credentials(document);
  parse_aws_credentials(document);
  parse_bearer_token(document, 0);
  static_cast<void>(parse_google_key(document));
  if (retry_after_ms({{"retry-after", document}}, 0) < 0) std::abort();
  const Redaction redaction(form_request({}, document), "s3cr3t");
  const std::string message = error_of_response({400, {}, document}, redaction).message;
  if (message.size() > 2 * Redaction::kTextBytesMax || message.find("s3cr3t") != std::string::npos ||
      std::ranges::any_of(message, [](char letter) { return letter < ' ' || letter > '~'; }))
    std::abort();
}

void receive_as_response(const std::string& text) {
  OwnedBytes into(text.size() % 16);
  const HttpCall call{.response_bytes_max = 16, .into = into};
  ResponseReceiver receiver(call);
  receiver.add_header("HTTP/1.1 206");
  receiver.add_header(text);
  if (receiver.add_body(text)) receiver.add_body(text);
  if (receiver.take().filled_bytes > into.size()) std::abort();
}

}  // namespace
}  // namespace muir::storage

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir::storage;
  if (size == 0) return 0;
  const std::string text(reinterpret_cast<const char*>(data) + 1, size - 1);
  std::string document(kFuzzedDocuments[data[0] % std::size(kFuzzedDocuments)]);
  for (auto at = document.find('$'); at != std::string::npos; at = document.find('$', at + text.size()))
    document.replace(at, 1, text);
  parse_as_everything(document);
  receive_as_response(text);
  AwsProfiles profiles;
  static_cast<void>(parse_aws_profiles(text, size % 2 == 0, profiles));
  CloudUrl::parse("http://" + text);
  return 0;
}
