#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <boost/url/url.hpp>

#include "server/runtime/http/http_call.h"
#include "wire/base/result.h"

namespace muir::server {

// A connection to the server of one URL, with TLS if its scheme is https.  Each call blocks, at most until the
// deadline.
class HttpConnection {
 public:
  // Connects to one of the server's addresses and checks its certificate.  Fails with the reason as a sentence.
  // `call` must outlive the connection.
  static BasicResult<std::unique_ptr<HttpConnection>, std::string> open(const boost::urls::url& url,
                                                                        const HttpCall& call);

  virtual ~HttpConnection() = default;

  virtual Result<> write(std::string_view bytes) = 0;

  // Appends what has arrived to `received`.  Returns the number of bytes, which is 0 when the server has closed the
  // connection.
  virtual Result<std::size_t> read_some(std::string& received) = 0;
};

// Returns "step: reason".
std::string http_failure(std::string_view step, const Error& error);

}  // namespace muir::server
