#include "server/runtime/stop_signals.h"

#include <algorithm>
#include <array>

#include <unistd.h>

namespace muir::server {
namespace {

constexpr std::array kSignals{SIGTERM, SIGINT, SIGHUP};

bool is_ignored(int signal) {
  struct sigaction present{};
  return ::sigaction(signal, nullptr, &present) == 0 && present.sa_handler == SIG_IGN;
}

}  // namespace

sigset_t stop_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : kSignals)
    if (signal == SIGTERM || !is_ignored(signal)) sigaddset(&signals, signal);
  return signals;
}

bool is_stop_requested() {
  const sigset_t stopping = stop_signals();
  sigset_t pending;
  sigemptyset(&pending);
  ::sigpending(&pending);
  return std::ranges::any_of(
      kSignals, [&](int signal) { return sigismember(&stopping, signal) == 1 && sigismember(&pending, signal) == 1; });
}

void end_on_signals_as_first_process() {
  if (::getpid() != 1) return;
  struct sigaction action{};
  action.sa_handler = [](int signal) { ::_exit(128 + signal); };
  for (const int signal : {SIGTERM, SIGINT})
    if (!is_ignored(signal)) ::sigaction(signal, &action, nullptr);
}

}  // namespace muir::server
