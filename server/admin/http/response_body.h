#pragma once

#include "server/admin/http/http_message.h"
#include "server/admin/http/http_parsing.h"
#include "server/admin/http/http_stream.h"

namespace muir::server {

// Compresses the response to a scrape if the client accepts gzip.  Other responses can have secrets beside text from
// clients, which their size would reveal.
void compress_scrape(const ReceivedRequest& received, HttpResponse& response);

// Sends the body of a response.  Returns false as HttpStream::write() does.
bool send_body(HttpStream& stream, const HttpResponse& response, HttpStream::Deadline deadline);

}  // namespace muir::server
