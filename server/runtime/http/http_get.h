#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include <boost/url/url.hpp>

#include "wire/base/result.h"

namespace muir::server {

struct HttpGetResponse {
  unsigned status = 0;
  std::string reason;    // "Not Found"; may be empty.
  std::string location;  // Where a redirect leads.
  std::string body;
};

// Sends one GET request (HTTP/1.1) to an http: or https: URL and returns the response, with any status.  Fails with a
// sentence that names the step that failed.  Blocks until `deadline` at most.
BasicResult<HttpGetResponse, std::string> http_get(const boost::urls::url& url, std::size_t body_bytes_max,
                                                   std::chrono::steady_clock::time_point deadline);

}  // namespace muir::server
