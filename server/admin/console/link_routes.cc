#include "server/admin/console/api_call.h"
#include "server/client/links/link_client.h"
#include "server/client/status/link_judgement.h"

namespace muir::server::console {
namespace {

using operations::as_json;
using operations::ClusterConnection;
using operations::JsonResult;
using operations::LinkClient;

JsonResult list_links(ClusterConnection& cluster) {
  const auto links = LinkClient(cluster).list();
  if (!links) return links.error();
  json::object result;
  json::array& rows = result["links"].emplace_array();
  for (const LinkStatus& link : *links) rows.push_back(operations::judged_link_json(link));
  return result;
}

JsonResult judged(const operations::OperationResult<LinkStatus>& link) {
  if (!link) return link.error();
  return operations::judged_link_json(*link);
}

JsonResult describe_link(ClusterConnection& cluster, const std::string& name) {
  return judged(LinkClient(cluster).status(name));
}

JsonResult report_promotion(ClusterConnection& cluster, const std::string& name) {
  return as_json(LinkClient(cluster).report(name));
}

JsonResult pause_link(ClusterConnection& cluster, const std::string& name) {
  return judged(LinkClient(cluster).change({name, "pause", {}}));
}

JsonResult resume_link(ClusterConnection& cluster, const std::string& name) {
  return judged(LinkClient(cluster).change({name, "resume", {}}));
}

constexpr ApiRoute kLinkRoutes[] = {
    {"GET", "links", without_arguments<list_links>},
    {"GET", "links/*", without_arguments<describe_link>},
    {"GET", "links/*/report", without_arguments<report_promotion>},
    {"POST", "links/*/pause", without_arguments<pause_link>},
    {"POST", "links/*/resume", without_arguments<resume_link>},
};

}  // namespace

std::span<const ApiRoute> link_routes() { return kLinkRoutes; }

}  // namespace muir::server::console
