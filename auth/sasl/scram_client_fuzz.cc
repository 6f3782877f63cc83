// The messages of a SCRAM server.  No input proves that it knows the password.
#include <cstddef>
#include <cstdint>

#include "auth/sasl/scram_client.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view message(reinterpret_cast<const char*>(data), size);
  muir::auth::ScramClient client(muir::auth::ScramMechanism::sha_256, message, "password", "n");
  if (!client.respond(message)) CHECK(client.respond("r=nn,s=c2FsdA==,i=4096"));
  CHECK(!client.respond(message));
  return 0;
}
