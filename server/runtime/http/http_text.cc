#include "server/runtime/http/http_text.h"

#include <boost/url/encode.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>
#include <fmt/format.h>

#include "wire/codec/base64.h"

namespace muir::server {

std::string form_escaped(std::string_view text) {
  boost::urls::encoding_opts options;
  options.space_as_plus = true;
  return boost::urls::encode(text, boost::urls::unreserved_chars + "*" - "~", options);
}

std::string form_encoded(const FormFields& fields) {
  std::string body;
  for (const auto& [name, value] : fields)
    body += fmt::format("{}{}={}", body.empty() ? "" : "&", form_escaped(name), form_escaped(value));
  return body;
}

std::string basic_authorization(std::string_view id, std::string_view secret) {
  return fmt::format("Authorization: Basic {}\r\n", wire::to_base64(as_bytes(fmt::format("{}:{}", id, secret))));
}

}  // namespace muir::server
