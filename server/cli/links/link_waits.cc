#include "server/cli/links/link_waits.h"

#include <algorithm>
#include <csignal>
#include <thread>

#include <fmt/format.h>
#include <unistd.h>

#include "server/cli/command_line/printable_text.h"
#include "server/cli/links/link_reports.h"

namespace muir::server {
namespace {

using PolledStatus = operations::OperationResult<LinkStatus>;

constexpr std::chrono::milliseconds kStatusInterval{200};
constexpr std::chrono::seconds kProgressRepetition{10};
constexpr std::chrono::seconds kProxyConfirmationMax{3};
constexpr std::int64_t kSmallLagMs = 2'000;
constexpr std::int64_t kSmallLagBytes = 1 << 20;

volatile std::sig_atomic_t wants_cancellation = 0;

void cancel_on_interrupt() {
  struct sigaction action{};
  action.sa_handler = [](int) { wants_cancellation = 1; };
  action.sa_flags = SA_RESTART | SA_RESETHAND;
  ::sigaction(SIGINT, &action, nullptr);
}

// A terminal gets a line that changes.  A file gets a line for each stage, and one every ten seconds.
class StageProgress {
 public:
  explicit StageProgress(operations::ClusterConnection& cluster) : cluster_(cluster) {}

  void show(const std::string& stage, const std::string& detail) {
    const std::string text = stage + (stage.empty() || detail.empty() ? "" : " ") + detail;
    cluster_.report_progress(text);
    if (::isatty(STDERR_FILENO) == 1 || (stage == stage_ && !repetition_.is_expired())) return;
    stage_ = stage;
    repetition_ = RetryTimer(kProgressRepetition);
    print_notice("muir", text);
  }

 private:
  operations::ClusterConnection& cluster_;
  std::string stage_;
  RetryTimer repetition_{std::chrono::seconds(1)};
};

std::string stage_of(const LinkStatus& status) {
  if (status.is_drill)
    return status.phase == LinkPhase::reversing ? "Discarding the writes of the drill." : "Beginning the drill.";
  if (status.phase == LinkPhase::watching) return "Looking for writers that avoid the proxies.";
  const char* const stage = status.phase == LinkPhase::holding ? "Holding writes" : "Committed; promoting the copies";
  return fmt::format("{}{}{}.", stage, status.step.empty() ? "" : ", step ", status.step);
}

std::string detail_of(const LinkStatus& status) {
  if (!status.problems.empty()) return "Problem: " + status.problems.front();
  const bool shows_lag =
      status.phase == LinkPhase::copying || (status.phase == LinkPhase::watching && status.is_measured);
  return shows_lag ? link_reports::progress_text(status) : "";
}

// The lag in seconds is also small for a copy that has just begun, so the bytes count too.
bool has_small_lag(const LinkStatus& status) {
  const LinkLag& lag = status.lag;
  const bool is_close = lag.ms <= kSmallLagMs && lag.bytes <= std::max(kSmallLagBytes, status.bytes_per_second);
  return is_copying_in(status.phase) && status.is_measured && status.problems.empty() && is_close;
}

// The pause of writes ends when the last proxy has turned to the destination.  The driver closes the source meanwhile.
LinkStatus wait_for_proxies(operations::LinkClient& client, LinkStatus status) {
  const RetryTimer timer(kProxyConfirmationMax);
  while ((!status.step.empty() || !std::ranges::all_of(status.proxies, &ProxyStatus::is_current)) && timer.back_off()) {
    PolledStatus next = client.status(status.name);
    if (next && next->version >= status.version) status = std::move(*next);
  }
  return status;
}

}  // namespace

PolledStatus wait_for_small_lag(operations::LinkClient& client, const std::string& link) {
  if (const auto known = client.tolerate_broker_failures(); !known) return known.error();
  for (StageProgress progress(client.cluster());; std::this_thread::sleep_for(kStatusInterval)) {
    PolledStatus status = client.status(link);
    if (status && status->is_drill && status->phase == LinkPhase::promoted)
      return operations::refused(wire::ErrorCode::INVALID_REQUEST, "", "The link copies nothing during its drill.");
    if (!status || is_promoted_in(status->phase) || has_small_lag(*status)) return status;
    if (status->phase == LinkPhase::paused)
      return operations::refused(wire::ErrorCode::INVALID_REQUEST, "", "The link is paused. Run `muir link resume`.");
    progress.show("", status->phase == LinkPhase::reversing ? "Reversing the link" : detail_of(*status));
  }
}

PolledStatus follow_promotion(operations::LinkClient& client, const LinkCall& start) {
  if (const auto known = client.tolerate_broker_failures(); !known) return known.error();
  if (start.verb == "switch") cancel_on_interrupt();
  PolledStatus status = client.call_for<LinkStatus>(start);
  StageProgress progress(client.cluster());
  std::string notice;
  while (status && (is_switch_in_progress(*status) || (status->is_drill && status->phase == LinkPhase::reversing))) {
    if (wants_cancellation != 0) {
      wants_cancellation = 0;
      const auto cancelled = client.call({start.link, "cancel", {}});
      notice = cancelled ? "Cancelling. " : "Failed to cancel: " + cancelled.error().message + " ";
    }
    progress.show(notice + stage_of(*status), detail_of(*status));
    std::this_thread::sleep_for(kStatusInterval);
    PolledStatus next = client.status(start.link);
    if (!next) {
      operations::OperationError error = next.error();
      error.message += " (The brokers continue without this command. `muir link status` shows the outcome.)";
      return error;
    }
    if (next->version >= status->version) status = std::move(next);  // Another broker may have older metadata.
  }
  if (!status || !is_promoted_in(status->phase)) return status;
  return wait_for_proxies(client, std::move(*status));
}

}  // namespace muir::server
