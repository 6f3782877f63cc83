#include "server/admin/strimzi/status_server.h"

#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "storage/log/recovery/remaining_recovery.h"

namespace muir::server {
namespace {

constexpr int kRecoveryState = 2;
constexpr int kRunningState = 3;

bool has_path(const HttpRequest& request, std::vector<std::string> path) {
  if (request.path.size() > path.size()) path.emplace_back();  // A slash at the end.
  return request.path == path;
}

std::string recovery_field() {
  return fmt::format(R"(,"recoveryState":{{"remainingLogsToRecover":{},"remainingSegmentsToRecover":{}}})",
                     storage::RemainingLogs::total(), storage::RemainingSegments::total());
}

}  // namespace

std::optional<HttpResponse> respond_as_agent(const HttpRequest& request, int broker_state,
                                             const HttpResponse& readiness) {
  if (request.method != "GET") return std::nullopt;
  if (has_path(request, {"v1", "ready"})) return readiness;
  if (!has_path(request, {"v1", "broker-state"})) return std::nullopt;
  const std::string recovery = broker_state == kRecoveryState ? recovery_field() : "";
  return HttpResponse{.content_type = "application/json",
                      .body = fmt::format(R"({{"brokerState":{}{}}})", broker_state, recovery)};
}

StatusServer::StatusServer(StatusPort port, Sources sources, const Clock& clock)
    : port_(std::move(port)), sources_(std::move(sources)), credentials_(port_.tls, "", clock) {}

ConfigResult<> StatusServer::start(int listening_fd) {
  if (auto opened = credentials_.open(); !opened) {
    ::close(listening_fd);
    return opened;
  }
  http_.emplace(listening_fd, AdminSettings{.serves_only_metrics = true}, credentials_,
                HttpServer::Handlers{std::bind_front(&StatusServer::respond_with_state, this),
                                     std::bind_front(&StatusServer::respond_with_metrics, this)});
  return {};
}

// For Strimzi a broker stays ready while it shuts down.
std::optional<HttpResponse> StatusServer::respond_with_state(const HttpRequest& request) const {
  if (port_.content != StatusPort::Content::state) return std::nullopt;
  const int state = sources_.broker_state();
  const HttpResponse not_ready{.status = 503, .body = fmt::format("The broker is in state {}.\n", state)};
  return respond_as_agent(request, state, state >= kRunningState ? HttpResponse{.status = 204} : not_ready)
      .value_or(HttpResponse{.status = 404, .body = "This port serves only GET /v1/ready and /v1/broker-state.\n"});
}

HttpResponse StatusServer::respond_with_metrics(const HttpRequest& request) const {
  if (!has_path(request, {"metrics"})) return {.status = 404, .body = "This port serves only /metrics.\n"};
  HttpResponse response = sources_.scrape(request);
  if (!port_.format || response.status != 200) return response;
  const auto current = ReporterFormat::from(sources_.settings());
  if (const auto write_body = std::exchange(response.write_body, nullptr))
    write_body([&response](std::string_view piece) { response.body += piece; });
  response.body = (current ? *current : *port_.format).convert(response.body);
  return response;
}

}  // namespace muir::server
