#include "server/admin/http/response_body.h"

#include <array>
#include <string>
#include <utility>

#include <zlib.h>

namespace muir::server {
namespace {

constexpr std::size_t kSendBytesMin = 64 << 10;

// Appends what the compressor returns for `piece` to `out`.
void deflate_piece(z_stream& stream, std::string_view piece, int flush, std::string& out) {
  std::array<char, 4096> buffer{};
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(piece.data()));
  stream.avail_in = static_cast<uInt>(piece.size());
  for (stream.avail_out = 0; stream.avail_out == 0; out.append(buffer.data(), buffer.size() - stream.avail_out)) {
    stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream.avail_out = buffer.size();
    ::deflate(&stream, flush);
  }
}

}  // namespace

void compress_scrape(const ReceivedRequest& received, HttpResponse& response) {
  constexpr int kGzipWindowBits = MAX_WBITS + 16, kMemoryLevel = 8;
  if (!received.request.is_scrape() || response.status != 200) return;
  response.headers.emplace_back("Vary", "Accept-Encoding");
  if (!received.accepts_gzip) return;
  z_stream stream{};
  if (::deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, kGzipWindowBits, kMemoryLevel, Z_DEFAULT_STRATEGY) != Z_OK)
    return;
  std::string compressed;
  if (const auto write_body = std::exchange(response.write_body, nullptr))
    write_body([&](std::string_view piece) { deflate_piece(stream, piece, Z_NO_FLUSH, compressed); });
  deflate_piece(stream, response.body, Z_FINISH, compressed);
  ::deflateEnd(&stream);
  response.body = std::move(compressed);
  response.headers.emplace_back("Content-Encoding", "gzip");
}

bool send_body(HttpStream& stream, const HttpResponse& response, HttpStream::Deadline deadline) {
  if (!response.write_body) return stream.write(response.body, deadline);
  bool is_open = true;
  std::string unsent;
  response.write_body([&](std::string_view piece) {
    unsent += piece;
    if (unsent.size() < kSendBytesMin) return;
    is_open = is_open && stream.write(unsent, deadline);
    unsent.clear();
  });
  return is_open && stream.write(unsent, deadline);
}

}  // namespace muir::server
