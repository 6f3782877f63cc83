#include "server/client/status/link_judgement.h"

#include <fmt/format.h>

#include "server/client/status/judging.h"
#include "server/metadata/calls/link_json.h"

namespace muir::server::operations {
namespace {

// Returns an empty text if the lag is exact.
std::string_view why_lag_is_inexact(const LinkStatus& link) {
  if (link.phase == LinkPhase::paused) return "The link is paused, and does not read its source.";
  if (link.is_drill) return "The link copies nothing during a drill.";
  if (!link.problems.empty()) return "The link has a problem.";
  return link.is_measured ? "" : "The link has not measured all partitions.";
}

void mark_lag(const LinkStatus& link, boost::json::value& owner) {
  auto& lag = owner.at("lag").as_object();
  for (const char* const key : {"records", "bytes", "ms"}) lag_figure(link, lag.at(key).as_int64()).add_to(lag, key);
}

}  // namespace

Judgement judge_link(const LinkStatus& link) {
  using enum Judgement::Level;
  const std::string phase = link.is_drill ? "drill" : boost::describe::enum_to_string(link.phase, "unknown");
  if (link.late_records > 0) {
    return {"source written", error,
            fmt::format("The source has got {} records after the promotion.", link.late_records)};
  }
  if (!link.problems.empty()) return {"failing", error, link.problems.front()};
  if (link.phase == LinkPhase::paused) return {phase, warning, "A failover would lose what the source gets meanwhile."};
  if (is_promoted_in(link.phase) && !link.is_drill) return {phase};
  if (link.phase != LinkPhase::copying) return {phase, info};
  if (link.lag.ms / 1000 > kBehindSeconds)
    return {"behind", warning, fmt::format("A failover would lose the last {} s.", link.lag.ms / 1000)};
  if (!link.is_measured) return {"measuring", unknown, std::string(why_lag_is_inexact(link))};
  return {phase};
}

Figure lag_figure(const LinkStatus& link, std::int64_t value) {
  const std::string_view why = why_lag_is_inexact(link);
  return {value, why.empty() ? Figure::State::exact : Figure::State::at_least, why};
}

boost::json::value judged_link_json(const LinkStatus& link) {
  boost::json::value result = to_link_json(link);
  result.as_object()["status"] = judge_link(link).to_json();
  mark_lag(link, result);
  for (boost::json::value& topic : result.at("topics").as_array()) mark_lag(link, topic);
  const std::string_view why = why_lag_is_inexact(link);
  if (!why.empty()) result.at("remaining_ms") = -1;
  Figure::exact_or_unknown(result.at("remaining_ms").as_int64(), why.empty() ? "The lag does not fall." : why)
      .add_to(result.as_object(), "remaining_ms");
  return result;
}

}  // namespace muir::server::operations
