#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/stores/cloud/cloud_request.h"
#include "storage/stores/cloud/credential_cache.h"
#include "storage/stores/cloud/redaction.h"
#include "storage/stores/object_store.h"

namespace muir::storage {

// The XML and JSON of stores and of the services for credentials.  The parsers return nothing for another document.

struct ListingPage {
  std::vector<ObjectInfo> objects;
  std::string next;  // Selects the next page.  Empty on the last one.
};

std::optional<ListingPage> parse_s3_listing(std::string_view xml);
std::optional<ListingPage> parse_azure_listing(std::string_view xml);

// Returns the ids of the unfinished uploads of exactly this object.
std::vector<std::string> parse_upload_ids(std::string_view xml, const std::string& name);

// Returns the text of the first element with a path such as Error/Code.
std::optional<std::string> xml_text_at(std::string_view xml, const char* path);

// Returns the strings and integers of a JSON object.  Those of inner objects have names such as error.message.
CloudFields parse_json_fields(std::string_view json);

// Returns the body of CompleteMultipartUpload.
std::string completion_document(const std::vector<std::string>& etags);

// Reads a response of AssumeRole or AssumeRoleWithWebIdentity.
std::optional<CloudCredentials> parse_sts_credentials(std::string_view xml);
// Reads a response of the container's or the instance's service.
std::optional<CloudCredentials> parse_aws_credentials(std::string_view json);
// Reads a response of Microsoft or Google.
std::optional<CloudCredentials> parse_bearer_token(std::string_view json, std::int64_t now_ms);

// Returns the pause that the headers of a response ask for, or 0.
std::int64_t retry_after_ms(const CloudFields& headers, std::int64_t now_ms);

// Describes a failure by its status, its error code, the server's message and the id of the request.
StoreError error_of_response(const HttpCallResponse& response, const Redaction& redaction = {});

}  // namespace muir::storage
