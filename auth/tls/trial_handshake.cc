#include "auth/tls/trial_handshake.h"

#include <utility>

#include "auth/tls/tls_filter.h"

namespace muir::auth {
namespace {

constexpr int kRoundsMax = 8;  // A handshake needs at most four.

// Gives `side` the bytes of `inbox`, and appends its response to `outbox`.
Result<> advance(TlsFilter& side, OwnedBytes& inbox, OwnedBytes& outbox) {
  if (side.is_open()) return ok();
  ByteView in(inbox);
  const auto progress = side.handshake(in, outbox);
  inbox.erase(inbox.begin(), inbox.end() - static_cast<std::ptrdiff_t>(in.size()));
  if (!progress) return progress.error();
  return ok();
}

}  // namespace

TlsResult<> try_handshake(std::shared_ptr<const TlsClient> client, std::shared_ptr<const TlsContext> server) {
  TlsFilter connecting(std::move(client), "");
  TlsFilter accepting(std::move(server));
  OwnedBytes to_client, to_server;
  for (int round = 0; round < kRoundsMax; ++round) {
    if (!advance(connecting, to_client, to_server))
      return TlsError{"the client rejects the server: " + connecting.reason()};
    if (!advance(accepting, to_server, to_client))
      return TlsError{"the server rejects the client: " + accepting.reason()};
    if (connecting.is_open() && accepting.is_open()) return {};
  }
  return TlsError{"the handshake does not end"};
}

}  // namespace muir::auth
