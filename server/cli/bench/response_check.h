#pragma once

#include <cstdint>

#include "server/client/connection/client_error.h"
#include "wire/base/bytes.h"
#include "wire/base/ids.h"

namespace muir::server {

// Verifies the responses of a broker under load.

// Returns the base offset in the body of a ProduceResponse to a request of one batch.  Fails unless the response is for
// that partition only and has no error.
ClientResult<Offset> check_produce_response(ByteView body, std::int16_t version, PartitionId partition);

// The verified content of a FetchResponse.
struct Fetched {
  Offset next_offset;           // The offset to fetch next.
  std::int64_t records = 0;     // At or after the requested offset.
  std::size_t bytes = 0;        // Of batches, including a truncated one at the end.
  std::int64_t timestamp = -1;  // The max timestamp of the last batch.
};

// Fails unless the body is for that partition only, has no error, and every complete batch has a valid CRC and begins
// where the previous one ended; the first contains `asked`.  Only for topics without compaction and transactions.
ClientResult<Fetched> check_fetch_response(ByteView body, std::int16_t version, PartitionId partition, Offset asked);

}  // namespace muir::server
