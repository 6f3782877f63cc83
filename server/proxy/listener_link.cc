#include "server/proxy/listener_link.h"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include "server/metadata/calls/link_call.h"
#include "server/proxy/proxy_keys.h"

namespace muir::server {
namespace {

// Returns `base`, in which the keys under `prefix` replace those under `upstream.`.
ConfigMap with_upstream_from(std::string_view prefix, const ConfigMap& base) {
  ConfigMap keys = base;
  for (const auto& [key, value] : base)
    if (key.starts_with(prefix)) keys["upstream." + key.substr(prefix.size())] = value;
  return keys;
}

std::string default_proxy_id(const Endpoint& listener) {
  std::array<char, 128> host{};
  const bool is_named = ::gethostname(host.data(), host.size() - 1) == 0;
  return fmt::format("{}:{}", is_named ? host.data() : "localhost", listener.port);
}

ConfigResult<> check_link_words(const ListenerLink& link) {
  if (const auto named = check_link_name(link.name); !named)
    return invalid_value("muir.proxy.link.name", link.name, named.error().message);
  const auto is_printable = [](char c) { return c > ' ' && c <= '~'; };
  if (link.proxy_id.size() <= ListenerLink::kIdBytesMax && std::ranges::all_of(link.proxy_id, is_printable)) return {};
  return invalid_value("muir.proxy.id", link.proxy_id,
                       fmt::format("Expected at most {} ASCII characters without spaces", ListenerLink::kIdBytesMax));
}

}  // namespace

ConfigResult<std::shared_ptr<ListenerLink>> ListenerLink::read(const ConfigMap& keys, const RouteSettings& upstream,
                                                               const Endpoint& advertised) {
  const KeyValues values = proxy_values(keys);
  if (values.text("link.name").empty()) return std::shared_ptr<ListenerLink>();
  auto link = std::make_shared<ListenerLink>();
  link->name = values.text("link.name");
  link->is_required = values.boolean("link.required");
  link->proxy_id = values.optional_text("id").value_or(default_proxy_id(upstream.listener));
  const auto read_route = [&](const std::string& prefix, const ConfigMap& base, RouteSettings& out) -> ConfigResult<> {
    ConfigMap own = with_upstream_from(prefix, base);
    if (prefix.starts_with("link.")) own["credentials"] = "replace";
    auto route = RouteSettings::read(own, upstream.listener, advertised, upstream.addresses.has_tenants);
    const std::string place = "muir.proxy." + prefix.substr(0, prefix.size() - 1);
    if (!route) return invalid_config(boost::replace_all_copy(route.error().message, "muir.proxy.upstream", place));
    out = std::move(*route);
    return {};
  };
  ConfigMap common = keys;  // The destination must not get the password for the source.
  std::erase_if(common, [](const auto& entry) { return entry.first.starts_with("upstream."); });
  auto done = check_link_words(*link);
  if (done) done = read_route("destination.", common, link->destination);
  if (done)
    done = read_route("link.destination.", with_upstream_from("destination.", common), link->polled_destination);
  link->polled_upstream = upstream;  // It may lack a login, which only the way back needs.
  if (done && with_upstream_from("link.upstream.", keys) != keys)
    done = read_route("link.upstream.", keys, link->polled_upstream);
  if (!done) return done.error();
  if (link->destination.bootstrap_servers != upstream.bootstrap_servers) return link;
  return invalid_config(
      fmt::format("Listener {}: the destination is the upstream cluster. After a switch, remove muir.proxy.link.* and "
                  "muir.proxy.destination.*",
                  upstream.listener.listener_name));
}

}  // namespace muir::server
