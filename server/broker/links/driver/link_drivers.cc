#include "server/broker/links/driver/link_drivers.h"

#include <utility>

#include "server/broker/links/driver/direct_clients.h"
#include "server/broker/links/driver/link_commands.h"
#include "server/broker/links/driver/link_driver.h"
#include "server/broker/links/driver/link_setup.h"
#include "server/broker/links/driver/link_topic.h"
#include "server/broker/links/driver/source_notices.h"
#include "server/broker/links/mirror/link_dangers.h"
#include "server/coordinator/host/concurrently.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kDriverTimeout{3'000};
constexpr std::size_t kSetupsMax = 16;

template <class T>
LinkReply as_reply(const LinkResult<T>& result) {
  if (!result) return result.error();
  return to_link_json(*result);
}

}  // namespace

void LinkDrivers::start() {
  is_started_ = true;
  metadata_changed();
}

void LinkDrivers::stop() {
  wakeups_.stop();
  supervisor_.stop();
  while (!setups_.empty()) {
    LinkSetup* const setup = setups_.front();
    setups_.pop_front();
    setup->abort();
  }
}

Task<void> LinkDrivers::close() {
  co_await supervisor_.close();
  co_await polls_.close();
}

void LinkDrivers::metadata_changed() {
  if (is_started_) supervisor_.metadata_changed();
  wakeups_.notify();
}

Task<LinkReply> LinkDrivers::serve(LinkCall call) {
  if (!is_started_ || wakeups_.is_stopped()) co_return LinkError{"The broker is starting or stopping."};
  using Kind = PrivateCall::Kind;
  const Kind kind = find_link_call(call.verb).kind;
  if (const auto driver = call.verb == "driver.findings" ? supervisor_.driver(call.link) : nullptr) {
    const auto findings = co_await driver->findings();
    co_return as_reply(findings);
  }
  if (kind == Kind::source) co_return co_await serve_as_source(context_, std::move(call));
  if (kind == Kind::driver) co_return serve_as_driver(call);
  if (kind == Kind::poll) co_return co_await polls_.serve(std::move(call));
  if (kind == Kind::list) co_return co_await list();
  if (kind == Kind::setup) co_return co_await set_up(std::move(call));
  if (kind == Kind::hand_over) co_return co_await hand_over_link(context_, std::move(call));
  if (kind == Kind::deletion) co_return co_await delete_link(context_, std::move(call));
  const LinkRecord link = find_link(*context_.image(), call.link);
  if (!is_defined(link)) co_return unknown_link(link);
  if (kind == Kind::report) co_return co_await ask_driver(call.link, "driver.report");
  if (kind == Kind::command) co_return co_await command(std::move(call));
  LinkStatus status = recorded_status(link);
  co_await complete_status(status, true);
  co_return to_link_json(status);
}

LinkReply LinkDrivers::serve_as_driver(const LinkCall& call) {
  if (call.verb == "driver.ready") return boost::json::value();
  const auto driver = supervisor_.driver(call.link);
  if (!driver) return LinkError{"The link is moving to another broker."};
  if (call.verb == "driver.status") return to_link_json(driver->status(true));
  if (call.verb == "driver.summary") return to_link_json(driver->status(false));
  if (call.verb == "driver.report") return as_reply(driver->report());
  if (call.verb != "driver.poll") return LinkError{"This broker does not know the command.", true};
  auto report = from_link_json<ProxyPoll>(call.body);
  if (!report) return report.error();
  driver->add_report(std::move(*report));
  return boost::json::value();
}

Task<LinkReply> LinkDrivers::ask_driver(std::string link, std::string verb) {
  const NodeId driver = driver_of(*context_.image(), link);
  if (driver == kNoNode)
    co_return LinkError{"No broker drives the link, because " + link_topic_name(link) +
                        " has no leader. If that lasts, start one of its replicas: it has the offsets of the groups."};
  const std::chrono::milliseconds timeout = verb == "driver.findings" ? SourceCluster::kTimeout : kDriverTimeout;
  LinkCall call{std::move(link), std::move(verb), {}};
  co_return co_await context_.call(driver, std::move(call), timeout);
}

Task<void> LinkDrivers::complete_status(LinkStatus& status, bool lists_topics) {
  const std::string verb = lists_topics ? "driver.status" : "driver.summary";
  const LinkReply reply = co_await ask_driver(status.name, verb);
  auto complete = reply ? from_link_json<LinkStatus>(*reply) : LinkResult<LinkStatus>(reply.error());
  if (complete) {
    status = std::move(*complete);
  } else {
    status.problems.push_back(complete.error().message);
  }
}

Task<LinkReply> LinkDrivers::list() {
  std::vector<LinkStatus> all;
  for (const LinkRecord& link : all_links(*context_.image())) {
    if (is_defined(link)) all.push_back(recorded_status(link));
  }
  const auto complete = [this](LinkStatus& status) { return complete_status(status, false); };
  co_await visit_concurrently(all, complete);
  co_return to_link_json(all);
}

Task<LinkReply> LinkDrivers::set_up(LinkCall call) {
  auto definition = from_link_json<LinkDefinition>(call.body);
  if (!definition) co_return definition.error();
  if (setups_.size() >= kSetupsMax) co_return LinkError{"This broker is checking too many sources. Try again later."};
  LinkSetup setup(context_, call.link, std::move(*definition));
  setups_.push_back(&setup);
  LinkReply reply = co_await run_setup(setup, call);
  setups_.remove(&setup);
  co_return reply;
}

Task<LinkReply> LinkDrivers::run_setup(LinkSetup& setup, const LinkCall& call) {
  if (call.verb == "reverse") {
    const auto plan = co_await setup.reverse();
    co_return as_reply(plan);
  }
  if (call.verb == "alter") {
    const auto tried = co_await setup.try_settings();
    co_return tried ? LinkReply() : LinkReply(tried.error());
  }
  if (call.verb == "create") {
    const auto created = co_await setup.create();
    co_return as_reply(created);
  }
  auto findings = co_await setup.check();
  if (findings && is_defined(find_link(*context_.image(), call.link))) {
    const LinkReply of_proxies = co_await ask_driver(call.link, "driver.findings");
    if (!of_proxies) co_return of_proxies;
    read_link_json(*of_proxies, *findings);  // Appends them.
  }
  co_return as_reply(findings);
}

Task<LinkReply> LinkDrivers::command(LinkCall call) {
  const LinkRecord link = find_link(*context_.image(), call.link);
  auto change = decide_link_command(link, call, context_.shard().clock().wall_ms());
  if (!change) co_return change.error();
  if (*change && call.verb == "failover" && link.phase != LinkPhase::promoting) {
    const auto options = from_link_json<SwitchOptions>(call.body);
    const auto safe =
        reject_findings(open_dangers(context_, link), options ? options->accepted : SwitchOptions().accepted);
    if (!safe) co_return safe.error();
  }
  if (*change && (*change)->settings) {
    LinkDefinition altered = *from_link_json<LinkDefinition>(call.body);
    altered.settings = *(*change)->settings;
    call.body = to_link_json(altered);
    const LinkReply tried = co_await set_up(call);
    if (!tried) co_return tried;
  }
  if (*change) {
    const auto changed = co_await context_.change(std::move(**change));
    if (!changed) co_return changed.error();
    log_info("Changed a link", field("link", call.link), field("command", call.verb));
  }
  co_return to_link_json(recorded_status(find_link(*context_.image(), call.link)));
}

}  // namespace muir::server
