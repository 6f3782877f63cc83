#include "server/cli/commands/connection_verbs.h"

#include <memory>

#include <fmt/format.h>

#include "server/client/admin/connections.h"

namespace muir::server {
namespace {

struct ConnectionOptions {
  operations::ConnectionFilter filter;
  std::int32_t limit = kListedConnectionsDefault;
};

constexpr const char* kNoConnectionMatches =
    "No connection matches. If you have given --user: it takes a name without User:, and the operator needs --tenant "
    "for a tenant's user.";

void show_connections(const boost::json::value& result, Report& report) {
  const auto& connections = result.at("connections");
  report.add_table(connections, {{"TENANT", "tenant"},
                                 {"USER", "user"},
                                 {"BROKER", "broker_id"},
                                 {"HOST", "host"},
                                 {"PORT", "port"},
                                 {"LISTENER", "listener"},
                                 {"MECHANISM", "mechanism"},
                                 {"SOFTWARE", "software"},
                                 {"AGE (s)", "age_seconds"},
                                 {"IDLE (s)", "idle_seconds"}});
  if (const auto shown = std::ssize(connections.as_array()); shown < result.at("total").as_int64())
    report.add_sentence(fmt::format("These are {} of {} connections.", shown, cell_text(result.at("total"))));
  if (connections.as_array().empty()) report.add_sentence(kNoConnectionMatches);
}

void show_old_clients(const boost::json::value& result, Report& report) {
  const auto& clients = result.at("clients");
  report.add_table(clients, {{"TENANT", "tenant"},
                             {"USER", "user"},
                             {"BROKER", "broker_id"},
                             {"HOST", "host"},
                             {"CLIENT ID", "client_id"},
                             {"API", "api"},
                             {"VERSION", "version"},
                             {"IDLE (s)", "idle_seconds"}});
  if (const auto shown = std::ssize(clients.as_array()); shown < result.at("total").as_int64())
    report.add_sentence(fmt::format("These are {} of {} entries.", shown, cell_text(result.at("total"))));
  if (clients.as_array().empty()) report.add_sentence("No old client was served in the last week since the start.");
}

void show_closed_connections(const boost::json::value& result, Report& report) {
  report.add_sentence(
      fmt::format("Closed connections: {}. Their clients can connect again while they have a credential.",
                  cell_text(result.at("closed"))));
  if (result.at("closed").as_int64() == 0) report.add_sentence(kNoConnectionMatches);
}

}  // namespace

void add_connection_verbs(Verbs& verbs, const Command& connection) {
  using operations::ClusterConnection;
  const auto options = std::make_shared<ConnectionOptions>();
  const auto add_with_filter = [&](Verb verb) {
    const Command command = verbs.add(connection, std::move(verb));
    command.add("--tenant", options->filter.tenant, "Only the connections of this tenant").not_empty();
    command.add("--user", options->filter.user, "Only those of this user of the tenant, or else of the cluster")
        .not_empty();
    return command;
  };
  const Command listing = add_with_filter(
      {"list", "List the open connections of all brokers, or of a proxy", "muir connection list --tenant acme",
       [options](ClusterConnection& cluster) { return list_connections(cluster, options->filter, options->limit); },
       show_connections});
  listing.add("--limit", options->limit, "How many connections are shown, up to 10000").show_default();
  const Command old = add_with_filter(
      {"old", "List the recent clients that Kafka 4 would reject", "muir connection old --tenant acme",
       [options](ClusterConnection& cluster) { return list_old_clients(cluster, options->filter, options->limit); },
       show_old_clients});
  old.add("--limit", options->limit, "How many entries are shown, up to 10000").show_default();
  add_with_filter({"close", "Close the connections of a user or a tenant",
                   "muir connection close --tenant acme --user alice",
                   [options](ClusterConnection& cluster) { return close_connections(cluster, options->filter); },
                   show_closed_connections, Verb::Effect::destructive});
}

}  // namespace muir::server
