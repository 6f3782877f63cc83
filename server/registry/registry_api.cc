#include "server/registry/registry_api.h"

#include <algorithm>

#include <boost/json/serialize.hpp>

#include "server/registry/registry_request.h"
#include "wire/codec/utf8.h"

namespace muir::server {

namespace {

using Segments = std::span<const std::string>;

// Removes the prefix /contexts/NAME, and a final slash.
Segments route_of(const RegistryCall& call) {
  Segments path = call.path;
  if (!path.empty() && path.back().empty()) path = path.first(path.size() - 1);
  return path.subspan(path.size() > 2 && path.front() == "contexts" ? 2 : 0);
}

bool matches_route(std::string_view pattern, Segments path, std::vector<std::string_view>& names) {
  names.clear();
  for (const std::string& segment : path) {
    const std::string_view wanted = pattern.substr(0, pattern.find('/'));
    if (wanted.empty() || segment.empty() || (wanted != "*" && wanted != segment)) return false;
    if (wanted == "*") names.emplace_back(segment);
    pattern.remove_prefix(std::min(wanted.size() + 1, pattern.size()));
  }
  return pattern.empty();
}

boost::json::value serve_route(RegistryRequest& request, const RegistryCall& call) {
  const Segments path = route_of(call);
  if (path.data() != call.path.data()) {
    std::string name = call.path[1];
    std::erase(name, ':');
    request.context = qualified_subject((name.starts_with('.') ? ":" : ":.") + name, "");
  }
  bool has_other_method = false;
  for (const auto routes : {reading_routes(), registration_routes(), removal_routes(), setting_routes()}) {
    for (const RegistryRoute& route : routes) {
      if (!matches_route(route.path, path, request.names)) continue;
      if (route.method == call.method) return route.handle(request);
      has_other_method = true;
    }
  }
  if (has_other_method) reject_call(RegistryCode::wrong_method, "HTTP 405 Method Not Allowed");
  reject_call(RegistryCode::no_route, "HTTP 404 Not Found");
}

}  // namespace

RegistryReply RegistryError::reply() const {
  const int number = static_cast<int>(code);
  return {number < 1000 ? number : number / 100,
          boost::json::serialize(
              boost::json::object{{"error_code", number}, {"message", wire::replace_invalid_utf8(message)}})};
}

bool has_lasting_response(const RegistryCall& call) {
  const Segments path = route_of(call);
  if (path.empty() || path[0] == "associations" || path[0] == "v1") return true;
  const auto wants_max = call.query.find("fetchMaxId");
  return path.size() == 3 && path[0] == "schemas" && (wants_max == call.query.end() || wants_max->second == "false");
}

RegistryDecision decide_registry_call(const RegistryView& view, const RegistryCall& call,
                                      const RegistryCaller& caller) {
  RegistryRequest request(view, call, caller);
  try {
    const boost::json::value body = serve_route(request, call);
    request.decision.reply.body = body.is_string() ? std::string(body.get_string()) : boost::json::serialize(body);
    request.decision.only_removes = call.method == "DELETE";
    return std::move(request.decision);
  } catch (const RegistryError& error) {
    return {.reply = error.reply(), .is_unknown_id = request.decision.is_unknown_id};
  } catch (const SchemaError& error) {
    return {RegistryError{RegistryCode::invalid_schema, "Invalid schema: " + error.message}.reply()};
  } catch (const RegistryRequest::NeedsThread&) {
    return {.needs_thread = true};
  }
}

}  // namespace muir::server
