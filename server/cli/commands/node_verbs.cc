#include "server/cli/commands/node_verbs.h"

#include <memory>

#include "server/client/admin/nodes.h"

namespace muir::server {
namespace {

namespace json = boost::json;

void show_nodes(const json::value& result, Report& report) {
  report.add_fields(result, {{"Cluster id", "cluster_id"}});
  report.add_table(result.at("nodes"),
                   {{"NODE", "id"}, {"HOST", "host"}, {"PORT", "port"}, {"RACK", "rack"}, {"FENCED", "is_fenced"}});
}

void show_quorum(const json::value& result, Report& report) {
  report.add_fields(
      result, {{"Quorum leader", "leader_id"}, {"Leader epoch", "leader_epoch"}, {"High watermark", "high_watermark"}});
  for (const auto& [title, key] : {std::pair("VOTER", "voters"), std::pair("OBSERVER", "observers")}) {
    if (result.at(key).as_array().empty()) continue;
    report.add_table(result.at(key), {{title, "id"},
                                      {"LOG-END-OFFSET", "log_end_offset"},
                                      {"LAST-FETCH-MS", "last_fetch_ms"},
                                      {"LAST-CAUGHT-UP-MS", "last_caught_up_ms"},
                                      {"ENDPOINTS", "endpoints"},
                                      {"STATE", "status"}});
  }
}

void show_api_versions(const json::value& result, Report& report) {
  for (const json::value& broker : result.at("brokers").as_array()) {
    report.add_fields(broker, {{"Broker", "id"}, {"Host", "host"}, {"Port", "port"}, {"Error", "error"}});
    report.add_table(broker.at("apis"),
                     {{"KEY", "key"}, {"API", "name"}, {"MIN", "min"}, {"MAX", "max"}, {"USABLE", "usable"}});
  }
}

}  // namespace

void add_node_verbs(Verbs& verbs, const Command& cluster) {
  using operations::NodeKind;
  const auto lists_controllers = std::make_shared<bool>(false);
  const auto list = [lists_controllers](operations::ClusterConnection& connection) {
    return operations::list_nodes(connection, *lists_controllers ? NodeKind::controller : NodeKind::broker);
  };
  verbs
      .add(cluster,
           {"nodes", "Show the cluster id and the addresses of the brokers", "muir cluster nodes", list, show_nodes})
      .add_flag("--controllers", *lists_controllers, "Show the controllers; -b must name one of them");
  verbs.add(cluster, {"quorum", "Show how far each node has replicated the metadata; -b may name a controller",
                      "muir cluster quorum", operations::describe_replication_of_metadata, show_quorum});
  verbs.add(cluster, {"api-versions", "Show the versions of the APIs that each broker supports",
                      "muir cluster api-versions", operations::list_api_versions, show_api_versions});
}

}  // namespace muir::server
