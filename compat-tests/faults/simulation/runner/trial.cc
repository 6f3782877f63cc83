#include "compat-tests/faults/simulation/runner/trial.h"

#include <array>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <sstream>

#include <execinfo.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "compat-tests/faults/simulation/runner/breakpoints.h"
#include "compat-tests/faults/simulation/runner/simulation.h"
#include "compat-tests/faults/simulation/system/heap.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/process.h"
#include "wire/base/check.h"

namespace muir::simulation {
namespace {

constexpr rlim_t kCpuSecondsMax = 600;  // Ends a loop that makes no system call.
constexpr std::uint64_t kOrdersToShrink = 2;
constexpr char kFieldEnd = '\0';

std::string last_output;

// Moves the lines of stdout and stderr into the merged log, which has the time already.
ssize_t capture_output(void* /*cookie*/, const char* bytes, std::size_t size) {
  const HeapAccount none(nullptr);
  static std::string pending;
  pending.append(bytes, size);
  for (std::size_t end = pending.find('\n'); end != std::string::npos; end = pending.find('\n')) {
    const std::size_t begin = pending.starts_with("[20") ? pending.find("] ") + 2 : 0;
    last_output = pending.substr(begin, end - begin);
    note(last_output);
    if (journal().on_output) journal().on_output(last_output);
    pending.erase(0, end + 1);
  }
  return static_cast<ssize_t>(size);
}

void report_crash(int signal) {
  const std::string where = current_thread != nullptr ? this_process().name() + " " + current_thread->name : "system";
  current_thread = nullptr;
  std::array<void*, 40> frames{};
  const int count = ::backtrace(frames.data(), frames.size());
  for (const char* const frame : std::span(::backtrace_symbols(frames.data(), count), static_cast<std::size_t>(count)))
    note(frame);
  violation("crash", fmt::format("{}: {}, after \"{}\"", where, ::strsignal(signal), last_output));
}

[[noreturn]] void run_child(const Scenario& scenario, int report) {
  journal().on_violation = [report](std::string_view rule, std::string_view details) {
    const std::string text = fmt::format("{1}{0}{2}{0}{3:016x}{0}{4}{0}{5}{0}{6}", kFieldEnd, rule, details,
                                         journal().digest, in_seconds(now()), journal().timeline, journal().log);
    ::_exit(::write(report, text.data(), text.size()) == std::ssize(text) ? 0 : 1);
  };
  stdout = stderr = ::fopencookie(nullptr, "w", {.write = capture_output});
  std::setvbuf(stdout, nullptr, _IONBF, 0);
  const rlimit cpu{kCpuSecondsMax, kCpuSecondsMax + 10};
  ::setrlimit(RLIMIT_CPU, &cpu);
  for (const int signal : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGXCPU}) ::sysv_signal(signal, report_crash);
  if (const char* const marks = std::getenv("MUIR_BREAKPOINTS")) set_breakpoints(marks);
  ::clearenv();
  ::setenv("TZ", "UTC0", 1);
  simulate(scenario);
  journal().on_violation("", "");
  std::abort();
}

void read_report(int report, Verdict& verdict) {
  std::string text(static_cast<std::size_t>(::lseek(report, 0, SEEK_END)), '\0');
  CHECK(::pread(report, text.data(), text.size(), 0) == std::ssize(text));
  std::istringstream fields(std::move(text));
  std::string seconds;
  for (std::string* const field :
       {&verdict.rule, &verdict.details, &verdict.digest, &seconds, &verdict.timeline, &verdict.log})
    std::getline(fields, *field, kFieldEnd);
  verdict.simulated_seconds = std::strtod(seconds.c_str(), nullptr);
}

double seconds_of(timeval time) { return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6; }

// Without some faults all later delays change, so a failure that needs a race may need another order too.
bool fails_alike(Verdict& failure, const std::vector<int>& faults) {
  for (std::uint64_t other = 0; other < kOrdersToShrink; ++other) {
    Verdict verdict = try_scenario({failure.scenario.seed, failure.scenario.order + other, faults});
    if (verdict.rule != failure.rule) continue;
    failure = std::move(verdict);
    return true;
  }
  return false;
}

}  // namespace

void Trials::start(const Scenario& scenario) {
  OwnedFd report(::memfd_create("report", 0));
  std::fflush(nullptr);
  const pid_t child = ::fork();
  CHECK(report && child >= 0);
  if (child == 0) run_child(scenario, report.get());
  children_.emplace(child, Child{scenario, std::move(report)});
}

Verdict Trials::take() {
  int status = 0;
  rusage usage{};
  const auto child = children_.extract(::wait4(-1, &status, 0, &usage));
  CHECK(!child.empty());
  Verdict verdict{.scenario = child.mapped().scenario,
                  .cpu_seconds = seconds_of(usage.ru_utime) + seconds_of(usage.ru_stime)};
  read_report(child.mapped().report.get(), verdict);
  if (status != 0 || verdict.digest.empty()) {
    verdict.rule = "crash";
    verdict.details = fmt::format("the simulation ended without a report, with wait status {}", status);
  }
  return verdict;
}

Verdict try_scenario(const Scenario& scenario) {
  Trials trials;
  trials.start(scenario);
  return trials.take();
}

Verdict shrink(Verdict failure) {
  std::vector<int> faults = fault_numbers(failure.scenario);
  for (std::ptrdiff_t step = (std::ssize(faults) + 1) / 2; step > 0; step /= 2) {
    for (std::ptrdiff_t end = std::ssize(faults); end > 0; end -= step) {
      std::vector<int> fewer = faults;
      fewer.erase(fewer.begin() + std::max<std::ptrdiff_t>(0, end - step), fewer.begin() + end);
      if (fails_alike(failure, fewer)) faults = std::move(fewer);
    }
  }
  return failure;
}

}  // namespace muir::simulation
