#include "auth/sasl/cyrus_library.h"

#include <mutex>

namespace muir::auth::cyrus {
namespace {

// Cyrus logs to the system's log otherwise.
int log_nothing(void*, int, const char*) { return SASL_OK; }

void* new_mutex() { return new std::mutex; }
void delete_mutex(void* mutex) { delete static_cast<std::mutex*>(mutex); }
int lock(void* mutex) {
  static_cast<std::mutex*>(mutex)->lock();
  return SASL_OK;
}
int unlock(void* mutex) {
  static_cast<std::mutex*>(mutex)->unlock();
  return SASL_OK;
}

// Both sides initialize the same global variables, so only one may start at a time.
const char* start(int (*initialize)(const sasl_callback_t*)) {
  static const sasl_callback_t kCallbacks[] = {{SASL_CB_LOG, callback(&log_nothing), nullptr},
                                               {SASL_CB_LIST_END, nullptr, nullptr}};
  static std::mutex starting;
  const std::lock_guard only_one(starting);
  ::sasl_set_mutex(new_mutex, lock, unlock, delete_mutex);
  const int outcome = initialize(kCallbacks);
  return outcome == SASL_OK ? nullptr : ::sasl_errstring(outcome, nullptr, nullptr);
}

// Without the name of an application, Cyrus reads no configuration file.
int initialize_server(const sasl_callback_t* callbacks) { return ::sasl_server_init(callbacks, nullptr); }

}  // namespace

void set_plugin_directory(std::string directory) { ::sasl_set_path(SASL_PATH_TYPE_PLUGIN, directory.data()); }

const char* start_client() {
  static const char* const kProblem = start(::sasl_client_init);
  return kProblem;
}

const char* start_server() {
  static const char* const kProblem = start(initialize_server);
  return kProblem;
}

}  // namespace muir::auth::cyrus
