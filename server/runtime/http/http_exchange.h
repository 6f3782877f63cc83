#pragma once

#include <string>

#include <boost/url/url.hpp>

#include "server/runtime/http/http_call.h"
#include "wire/base/result.h"

namespace muir::server {

// Sends one request (HTTP/1.1) to an http: or https: URL and returns the response, with any status.  Fails with a
// sentence that names the step that failed.  Blocks until the deadline at most.
BasicResult<HttpCallResponse, std::string> http_exchange(const boost::urls::url& url, const HttpCall& call);

}  // namespace muir::server
