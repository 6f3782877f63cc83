#include "server/runtime/preemption_timer.h"

#include <csignal>

#include <unistd.h>

#include "server/runtime/scheduling.h"

namespace muir::server {
namespace {

constexpr int kSignal = SIGURG;  // It is ignored by default, so one that is pending cannot end a new program.
constexpr timespec kInterval{.tv_sec = 0, .tv_nsec = 300'000};

}  // namespace

PreemptionTimer::PreemptionTimer() {
  sigevent event{};
  event.sigev_notify = SIGEV_THREAD_ID;
  event.sigev_signo = kSignal;
  event._sigev_un._tid = ::gettid();
  timer_t timer{};
  if (::timer_create(CLOCK_MONOTONIC, &event, &timer) != 0) return;
  timer_ = timer;
  struct sigaction action{};
  action.sa_handler = [](int /*signal*/) { end_slice_if_over(); };
  action.sa_flags = SA_RESTART;
  ::sigaction(kSignal, &action, nullptr);
}

PreemptionTimer::~PreemptionTimer() {
  if (timer_) ::timer_delete(*timer_);
}

void PreemptionTimer::start() {
  const itimerspec repeated{.it_interval = kInterval, .it_value = kInterval};
  if (timer_) ::timer_settime(*timer_, 0, &repeated, nullptr);
}

void PreemptionTimer::stop() {
  const itimerspec never{};
  if (timer_) ::timer_settime(*timer_, 0, &never, nullptr);
}

}  // namespace muir::server
