#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include "wire/base/bytes.h"
#include "wire/base/result.h"
#include "wire/http/http_call.h"

namespace muir::server {

// Returns the content of a file:, http: or https: URL.  Fails with a sentence, which includes the status of an HTTP
// response.  Blocks the calling thread for at most `time_limit`, including the resolution of the host name: call it on
// the thread pool.
//
// It sends a GET request with HTTP/1.1.  The server's certificate must name the host, and be issued by an authority in
// `trusted_pem`, or without that by one of the system's.  It follows at most `redirects_max` redirects, and none from
// https: to http:.  Content of more than `bytes_max` is an error.
inline constexpr int kRedirectsMax = 5;
BasicResult<OwnedBytes, std::string> fetch_url(const std::string& url, std::size_t bytes_max,
                                               std::chrono::milliseconds time_limit, int redirects_max = kRedirectsMax,
                                               const std::string& trusted_pem = {});

// Sends one request to an http: or https: URL, and returns the response with any status.  It follows no redirect, so
// the headers reach no other server.  Blocks and fails as fetch_url().
HttpCallResult call_url(const std::string& url, HttpCall call);

// Returns where a response to a request for `url` redirects.  Fails without a valid location, and if secrets
// would lose their protection: http: is allowed only from http:, and to the loopback interface.
BasicResult<std::string, HttpCallError> redirect_target(const std::string& url, const HttpCallResponse& redirect);

// Returns whether these functions may use the environment's proxy for `host`, which is in lower case.  They do not for
// the loopback interface, names without a dot, and services of Kubernetes.  They never do for http: URLs (ADR 130).
bool may_use_http_proxy(const std::string& host);

}  // namespace muir::server
