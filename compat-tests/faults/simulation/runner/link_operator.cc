#include "compat-tests/faults/simulation/runner/link_operator.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "compat-tests/faults/simulation/system/journal.h"
#include "server/metadata/calls/link_json.h"
#include "server/metadata/links/link_messages.h"

namespace muir::simulation {
namespace {

using server::LinkPhase;

constexpr Duration kLinkCommandMax = 60s;
constexpr Duration kPromotionMax = 200s;  // After the faults.  A proxy waits for a lost write for 2 minutes.

}  // namespace

LinkOperator::LinkOperator(Cluster& source, WorkloadContext& context, Random random)
    : destination(random.branch("destination")), random_(random), link_(context.link.emplace(WorkloadContext::Link{})) {
  destination.source = &source;
  destination.layout.name = "copy";
  destination.layout.cluster_id = "ZGVzdGluYXRpb24tc2lkZQ";
  source.layout.has_proxy = destination.layout.has_proxy = false;
  context.bootstrap.clear();
  for (const char* const name : {"proxy-1", "proxy-2"})
    context.bootstrap.push_back(destination.link_proxies.emplace_back(name).address());
  link_.destination = destination.broker_addresses();
  link_.is_failover = random_.percent(30);
  link_.is_committed = [this] { return record().phase >= LinkPhase::promoting; };
  link_.is_promoted = [this] { return is_promoted_in(record().phase); };
}

server::LinkRecord LinkOperator::record() const { return server::find_link(*destination.image, kLinkName); }

server::LinkReply LinkOperator::call(const std::string& verb, const boost::json::value& body) {
  return call_link(random_.pick(link_.destination), {kLinkName, verb, body});
}

void LinkOperator::start() {
  destination.start_checked();
  for (LinkProxy& proxy : destination.link_proxies) proxy.supervise(destination.source->layout, destination.layout);
  if (random_.percent(30)) create();  // Before the topics exist.
}

void LinkOperator::create() {
  const server::LinkDefinition definition{{{"source.bootstrap.servers", destination.source->layout.bootstrap_servers()},
                                           {"topics.exclude", kProbedTopic},
                                           {"refresh.interval.ms", random_.one_of({"1000", "5000"})},
                                           {"switch.step.delay.ms", random_.one_of({"0", "0", "50", "500"})}}};
  for (const Time deadline = now() + kLinkCommandMax; record().phase == LinkPhase::none; sleep_for(500ms)) {
    const auto reply = call("create", server::to_link_json(definition));
    if (now() > deadline) violation("link is not created", reply.error().message);
  }
}

void LinkOperator::begin(const Schedule& faults) {
  create();
  // A failover keeps only the topics that the link has found.
  const auto has_copy = [this] {
    return destination.image->topics.find(server::StoredTopicView{kMovedTopic}) != nullptr;
  };
  if (!wait_until(has_copy, now() + kLinkCommandMax)) violation("topic is not copied", kMovedTopic);
  this_process().start_thread([this, &faults] {
    faults.run(destination);
    have_faults_ended_ = true;
  });
  this_process().start_thread([this] {
    sleep_for(random_.between(1s, 15s));
    link_.is_failover ? fail_over() : switch_over();
  });
}

void LinkOperator::switch_over() {
  note_in_timeline("the operator begins to switch");
  for (; !link_.is_committed(); sleep_for(random_.between(100ms, 1500ms))) {
    const LinkPhase phase = record().phase;
    if (phase == LinkPhase::paused) {
      static_cast<void>(call("resume"));
    } else if (!destination.is_healing && random_.percent(10)) {
      static_cast<void>(call(phase == LinkPhase::copying ? "pause" : "cancel"));
    } else if (phase == LinkPhase::copying) {
      const server::SwitchOptions options{random_.one_of({0, 500}), random_.one_of({2'000, 8'000})};
      static_cast<void>(call("switch", server::to_link_json(options)));
    }
  }
  note_in_timeline("the switch is committed");
}

// The nodes of the source vanish one by one, so that the copies end at different moments.  Some may stay.
void LinkOperator::fail_over() {
  Fault disaster(destination, random_, "disaster");
  disaster.begin("the source is cut off");
  const bool reaches_proxies = random_.percent(50);
  for (const Node& lost : destination.source->nodes) {
    if (random_.percent(15)) continue;
    for (const Node& node : destination.nodes) disaster.cut(lost.machine(), node.machine());
    sleep_for(random_.between(0s, 1s));
    for (const LinkProxy& proxy : destination.link_proxies)
      if (!reaches_proxies) disaster.cut(lost.machine(), proxy.process().machine());
  }
  for (; !link_.is_committed(); sleep_for(500ms)) static_cast<void>(call("failover"));
  note_in_timeline("the failover is committed");
  wait_until([this] { return is_promoted_in(record().phase); });
}

void LinkOperator::await_promotion() {
  wait_until([this] { return have_faults_ended_; });
  server::LinkStatus status;
  const auto is_done = [&] {
    if (const auto reply = call("status")) status = *server::from_link_json<server::LinkStatus>(*reply);
    return status.phase == LinkPhase::promoted &&
           std::ranges::count(status.proxies, true, &server::ProxyStatus::is_current) == 2;
  };
  if (!wait_until(is_done, now() + kPromotionMax, 2s)) {
    violation("link is not promoted", fmt::format("{} {}: {} {}", boost::describe::enum_to_string(status.phase, ""),
                                                  status.step, status.cancellation, fmt::join(status.problems, " ")));
  }
  note_in_timeline("the proxies use the destination");
  server::LinkReply reply;
  const auto has_report = [&] {
    reply = call("report");
    return reply.has_value();
  };
  if (!wait_until(has_report, now() + kLinkCommandMax, 1s)) violation("link has no report", reply.error().message);
  const auto report = server::from_link_json<server::PromotionReport>(*reply);
  for (const server::LinkRange& end : report->ends)
    if (end.topic == kMovedTopic) link_.reported_ends[end.partition] = end.begin;
  sleep_for(1s);
}

void LinkOperator::finish() {
  const std::string topic = server::link_topic_name(kLinkName);
  const auto is_deleted = [&] {
    static_cast<void>(call("delete", boost::json::object()));
    return destination.image->topics.find(server::StoredTopicView{topic}) == nullptr;
  };
  if (random_.percent(50) && !wait_until(is_deleted, now() + kLinkCommandMax, 500ms))
    violation("link is not deleted", kLinkName);
  destination.finish();
}

server::LinkReply call_link(const server::NodeAddress& address, const server::LinkCall& call) {
  KeptTexts texts;
  Connection broker(address);
  const auto request = server::make_link_request(call, texts);
  const auto response = broker.call<wire::IncrementalAlterConfigsResponse>(request, 1, 4s);
  if (!response) return server::LinkError{"No response."};
  auto reply = server::read_link_response(*response);
  note(fmt::format("link {}: {}", call.verb, reply ? boost::json::serialize(*reply) : reply.error().message));
  return reply;
}

}  // namespace muir::simulation
