#include "server/request/descriptions/describe_access.h"
#include "server/request/serve.h"

namespace muir::server::describe_user_scram_credentials_handler {

// DescribeUserScramCredentials (API key 50): returns the mechanisms for which users have SCRAM credentials, but not the
// credentials (KIP-554).  Version 0.  Kafka's controller advertises this API but always returns this error.
Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::describe_user_scram_credentials_handler
