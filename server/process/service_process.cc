#include "server/process/service_process.h"

#include <system_error>

#include <pthread.h>
#include <sys/resource.h>

#include "server/process/configuration_file.h"
#include "server/process/thread_limits.h"
#include "server/runtime/log.h"
#include "server/runtime/service_manager.h"

namespace muir::server {
namespace {

void raise_limit(decltype(RLIMIT_NOFILE) resource) {
  rlimit limit{};
  if (::getrlimit(resource, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(resource, &limit);
}

}  // namespace

void prepare_to_serve(const sigset_t& signals) {
  ::signal(SIGPIPE, SIG_IGN);
  raise_limit(RLIMIT_NOFILE);  // Every partition and every connection needs file descriptors.
  raise_limit(RLIMIT_NPROC);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

void notify(std::string_view state) {
  const auto notified = notify_service_manager(state);
  if (!notified) log_warn("Failed to notify the service manager", field("error", notified.error().message()));
}

int fail_without_threads(const std::function<int()>& serve) {
  try {
    return serve();
  } catch (const std::system_error& error) {
    if (error.code() != std::errc::resource_unavailable_try_again) throw;
    return fail(too_few_threads());
  }
}

}  // namespace muir::server
