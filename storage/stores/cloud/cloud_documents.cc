#include "storage/stores/cloud/cloud_documents.h"

#include <algorithm>
#include <ctime>
#include <sstream>

#include <boost/json/parse.hpp>
#include <fmt/format.h>
#include <pugixml.hpp>

#include "wire/base/java_integer.h"

namespace muir::storage {
namespace {

constexpr const char* kIsoTimeFormat = "%Y-%m-%dT%H:%M:%S";
constexpr const char* kHttpTimeFormat = "%a, %d %b %Y %H:%M:%S";
constexpr std::size_t kJsonNameBytesMax = 80;
constexpr std::size_t kRequestIdBytesMax = 200;
constexpr std::size_t kErrorCodeBytesMax = 64;
constexpr std::ptrdiff_t kXmlTagsMax = 200'000;  // Limits the memory of a document.  A page has 1000 objects.

// Returns an empty document for malformed XML.  pugixml expands no entities that a document defines.
pugi::xml_document parse_xml(std::string_view xml) {
  pugi::xml_document document;
  if (std::ranges::count(xml, '<') > kXmlTagsMax ||
      !document.load_buffer(xml.data(), xml.size(), pugi::parse_default, pugi::encoding_utf8))
    document.reset();
  return document;
}

void add_json_fields(const boost::json::object& object, const std::string& prefix, CloudFields& fields) {
  for (const auto& member : object) {
    const std::string name = prefix + std::string(member.key());
    if (name.size() > kJsonNameBytesMax) continue;
    if (const auto* text = member.value().if_string()) fields[name].assign(text->data(), text->size());
    if (const auto* number = member.value().if_int64()) fields[name] = std::to_string(*number);
    if (const auto* inner = member.value().if_object()) add_json_fields(*inner, name + ".", fields);
  }
}

// All services state times in UTC.
std::optional<std::int64_t> parse_utc_ms(const char* text, const char* format) {
  std::tm parts{};
  if (::strptime(text, format, &parts) == nullptr) return std::nullopt;
  return std::int64_t{::timegm(&parts)} * 1000;
}

bool add_listed(ListingPage& page, std::string name, const char* size, std::optional<std::int64_t> modified_ms) {
  const auto size_bytes = parse_java_integer<std::uint64_t>(size);
  if (name.empty() || !size_bytes || !modified_ms) return false;
  page.objects.push_back({std::move(name), *size_bytes, *modified_ms});
  return true;
}

std::optional<CloudCredentials> aws_credentials_of(const CloudFields& fields, const char* token_name) {
  CloudCredentials credentials{field_of(fields, "AccessKeyId"), field_of(fields, "SecretAccessKey"),
                               field_of(fields, token_name)};
  if (credentials.id.empty() || credentials.secret.empty()) return std::nullopt;
  if (!fields.contains("Expiration")) return credentials;
  const auto expires_ms = parse_utc_ms(fields.at("Expiration").c_str(), kIsoTimeFormat);
  if (!expires_ms) return std::nullopt;
  credentials.expires_ms = *expires_ms;
  return credentials;
}

bool is_short_word(std::string_view text) { return text.size() <= kErrorCodeBytesMax && is_word_with(text, "._-"); }

// Returns the first of these headers, XML elements or JSON members that the response has.
std::string first_field_of(const HttpCallResponse& response, std::initializer_list<const char*> names) {
  const pugi::xml_document xml = parse_xml(response.body);
  const CloudFields json = parse_json_fields(response.body);
  for (const char* const name : names)
    for (const std::string& text : {field_of(response.headers, name), field_of(json, name),
                                    std::string(xml.first_element_by_path(name).child_value())})
      if (!text.empty()) return text;
  return "";
}

std::string error_code_of(const HttpCallResponse& response) {
  const std::string code =
      first_field_of(response, {"x-ms-error-code", "Error/Code", "ErrorResponse/Error/Code", "error", "error.status"});
  return is_short_word(code) ? code : "";
}

std::string explanation_of(const HttpCallResponse& response, const Redaction& redaction) {
  const std::string reason =
      redaction.clean(first_field_of(response, {"Error/Details", "Error/Message", "ErrorResponse/Error/Message",
                                                "error_description", "error.message", "message"}));
  const std::string id =
      redaction.clean(first_field_of(response, {"x-amz-request-id", "x-amzn-requestid", "x-ms-request-id",
                                                "x-guploader-uploadid", "Error/RequestId", "ErrorResponse/RequestId"}));
  return (reason.empty() ? "" : ": " + reason) +
         (id.empty() ? "" : " (request id " + id.substr(0, kRequestIdBytesMax) + ")");
}

StoreError::Kind kind_of_response(int status, std::string_view code) {
  using enum StoreError::Kind;
  constexpr std::string_view kTransient[] = {"BadDigest",
                                             "IDPCommunicationError",
                                             "IncompleteBody",
                                             "KMS.ThrottlingException",
                                             "Md5Mismatch",
                                             "NoSuchUpload",
                                             "OperationAborted",
                                             "RequestTimeout",
                                             "SlowDown",
                                             "Throttling",
                                             "ThrottlingException",
                                             "XAmzContentSHA256Mismatch"};
  // The 404 of a missing bucket, or of a proxy, says nothing about the object.
  if (status == 404 && (code == "NoSuchKey" || code == "BlobNotFound")) return not_found;
  if (status == 416) return damaged;
  if (status == 408 || status == 429 || std::ranges::count(kTransient, code) > 0) return unavailable;
  return (status >= 300 && status < 500) || status == 501 ? rejected : unavailable;
}

}  // namespace

CloudFields parse_json_fields(std::string_view json) {
  boost::system::error_code error;
  const boost::json::value document = boost::json::parse(json, error);
  CloudFields fields;
  if (document.is_object()) add_json_fields(document.get_object(), "", fields);
  return fields;
}

std::optional<ListingPage> parse_s3_listing(std::string_view xml) {
  const pugi::xml_document document = parse_xml(xml);
  const pugi::xml_node root = document.child("ListBucketResult");
  if (root.empty()) return std::nullopt;
  ListingPage page;
  for (const pugi::xml_node object : root.children("Contents")) {
    const auto modified_ms = parse_utc_ms(object.child_value("LastModified"), kIsoTimeFormat);
    if (!add_listed(page, object.child_value("Key"), object.child_value("Size"), modified_ms)) return std::nullopt;
    const std::string_view storage_class = object.child_value("StorageClass");
    page.objects.back().is_archived = storage_class == "GLACIER" || storage_class == "DEEP_ARCHIVE";
  }
  if (!root.child("IsTruncated").text().as_bool()) return page;
  page.next = root.child_value("NextContinuationToken");
  if (page.next.empty()) return std::nullopt;
  return page;
}

std::optional<ListingPage> parse_azure_listing(std::string_view xml) {
  const pugi::xml_document document = parse_xml(xml);
  const pugi::xml_node root = document.child("EnumerationResults");
  if (root.empty()) return std::nullopt;
  ListingPage page{{}, root.child_value("NextMarker")};
  for (const pugi::xml_node blob : root.child("Blobs").children("Blob")) {
    const pugi::xml_node properties = blob.child("Properties");
    if (std::string_view(properties.child_value("ResourceType")) == "directory") continue;
    const auto modified_ms = parse_utc_ms(properties.child_value("Last-Modified"), kHttpTimeFormat);
    if (!add_listed(page, blob.child_value("Name"), properties.child_value("Content-Length"), modified_ms))
      return std::nullopt;
    page.objects.back().is_archived = std::string_view(properties.child_value("AccessTier")) == "Archive";
  }
  return page;
}

std::vector<std::string> parse_upload_ids(std::string_view xml, const std::string& name) {
  const pugi::xml_document document = parse_xml(xml);
  std::vector<std::string> ids;
  for (const pugi::xml_node upload : document.child("ListMultipartUploadsResult").children("Upload"))
    if (upload.child_value("Key") == name) ids.emplace_back(upload.child_value("UploadId"));
  return ids;
}

std::optional<std::string> xml_text_at(std::string_view xml, const char* path) {
  const pugi::xml_document document = parse_xml(xml);
  const pugi::xml_node element = document.first_element_by_path(path);
  if (element.empty()) return std::nullopt;
  return element.child_value();
}

std::string completion_document(const std::vector<std::string>& etags) {
  pugi::xml_document document;
  pugi::xml_node root = document.append_child("CompleteMultipartUpload");
  for (std::size_t index = 0; index < etags.size(); ++index) {
    pugi::xml_node part = root.append_child("Part");
    part.append_child("PartNumber").text() = index + 1;
    part.append_child("ETag").text() = etags[index].c_str();
  }
  std::ostringstream text;
  root.print(text, "", pugi::format_raw);
  return text.str();
}

std::optional<CloudCredentials> parse_sts_credentials(std::string_view xml) {
  const pugi::xml_document document = parse_xml(xml);
  CloudFields fields;
  for (const pugi::xml_node result : document.document_element())
    for (const pugi::xml_node field : result.child("Credentials")) fields[field.name()] = field.child_value();
  return aws_credentials_of(fields, "SessionToken");
}

std::optional<CloudCredentials> parse_aws_credentials(std::string_view json) {
  return aws_credentials_of(parse_json_fields(json), "Token");
}

std::optional<CloudCredentials> parse_bearer_token(std::string_view json, std::int64_t now_ms) {
  const CloudFields fields = parse_json_fields(json);
  const auto end_ms = parse_utc_ms(field_of(fields, "expireTime").c_str(), kIsoTimeFormat);
  if (end_ms && !field_of(fields, "accessToken").empty())
    return CloudCredentials{"", "", fields.at("accessToken"), *end_ms};
  const bool is_absolute = fields.contains("expires_on");
  const auto seconds = parse_java_integer<std::uint32_t>(field_of(fields, is_absolute ? "expires_on" : "expires_in"));
  std::string token = field_of(fields, "access_token");
  if (!seconds || token.empty()) return std::nullopt;
  return CloudCredentials{"", "", std::move(token), (is_absolute ? 0 : now_ms) + std::int64_t{*seconds} * 1000};
}

std::int64_t retry_after_ms(const CloudFields& headers, std::int64_t now_ms) {
  for (const char* const name : {"x-ms-retry-after-ms", "retry-after-ms", "x-amz-retry-after"})
    if (const auto ms = parse_java_integer<std::uint32_t>(field_of(headers, name))) return *ms;
  const std::string text = field_of(headers, "retry-after");
  if (const auto seconds = parse_java_integer<std::uint32_t>(text)) return std::int64_t{*seconds} * 1000;
  return std::max(parse_utc_ms(text.c_str(), kHttpTimeFormat).value_or(now_ms), now_ms) - now_ms;
}

StoreError error_of_response(const HttpCallResponse& response, const Redaction& redaction) {
  const std::string code = error_code_of(response);
  std::string message =
      fmt::format("HTTP status {}{}{}", response.status, code.empty() ? "" : " ", redaction.clean(code));
  if (response.is_success() && code.empty()) message += " with an unexpected body";
  for (const std::string& region :
       {field_of(response.headers, "x-amz-bucket-region"), xml_text_at(response.body, "Error/Region").value_or("")}) {
    if (!is_short_word(region)) continue;
    message += fmt::format(" (the bucket is in the region {})", redaction.clean(region));
    break;
  }
  return {kind_of_response(response.status, code), message + explanation_of(response, redaction)};
}

}  // namespace muir::storage
