#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "wire/base/bytes.h"
#include "wire/http/http_call.h"

namespace muir::storage {

// Headers, or the parameters of a query.  They are sorted, as signatures need them.
using CloudFields = std::map<std::string, std::string>;

// Returns the value of a field, or an empty text.
std::string field_of(const CloudFields& fields, const std::string& name);

// Percent-encodes all but the unreserved characters of RFC 3986 and those in `kept`.
std::string uri_escaped(std::string_view text, std::string_view kept = "");
std::string query_of(const CloudFields& fields);

// Returns whether `text` is not empty, and has only ASCII letters, digits and `others`.
bool is_word_with(std::string_view text, std::string_view others);

struct CloudUrl {
  bool is_https = true;
  std::string authority;  // HOST[:PORT]
  std::string path;       // Escaped.  Empty, or begins with a slash.

  // Accepts http[s]://HOST[:PORT][/PATH], without credentials and without a query.
  static std::optional<CloudUrl> parse(std::string_view text);

  // Returns this URL with one slash and an escaped path after it.
  CloudUrl below(std::string_view escaped) const;
  std::string host() const;
  bool is_loopback() const;
  std::string to_string() const;
};

struct CloudRequest {
  std::string method = "GET";
  CloudUrl url;
  CloudFields query;
  CloudFields headers;  // The names are in lower case.
  ByteView body;
  std::string escaped_query;  // Follows `query` as it is.
  bool bypasses_proxy = false;
  bool continues_upload = false;  // Its failure loses the parts that were sent, so it gets more attempts.
  bool allows_silence = false;    // The server may send nothing until the time-out.

  MutableByteView into;                      // Receives the body of a successful response, unless it is empty.
  std::size_t response_bytes_max = 8 << 20;  // The limit of a successful response without `into`.
};

}  // namespace muir::storage
