#pragma once

#include <memory>
#include <string>

#include <sasl/sasl.h>

// The parts of libsasl2 that its two users share: SaslClient and check_password().
namespace muir::auth::cyrus {

struct Dispose {
  void operator()(sasl_conn_t* connection) const { ::sasl_dispose(&connection); }
};
using ConnectionPtr = std::unique_ptr<sasl_conn_t, Dispose>;

// Cyrus wants every callback as a function without parameters.
template <class Function>
auto callback(Function* function) {
  return reinterpret_cast<int (*)()>(reinterpret_cast<void (*)()>(function));
}

// Replaces the directory of the plug-ins.  Call it before any other thread exists.
void set_plugin_directory(std::string directory);

// Load the plug-ins of one side at the first call.  Return null, or why the library cannot be used.  May be called from
// any thread.
const char* start_client();
const char* start_server();

}  // namespace muir::auth::cyrus
