#include "server/broker/links/links.h"

#include <utility>

#include <fmt/format.h>

#include "server/broker/links/copying/link_copiers.h"
#include "server/broker/links/driver/link_drivers.h"
#include "server/broker/links/import/import_server.h"
#include "server/broker/links/kept_log_calls.h"
#include "server/broker/services/broker_services.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/broker/tiering/tiering.h"
#include "server/kraft/channel/node_services.h"
#include "server/metadata/image/listener_view.h"
#include "server/metadata/links/state_calls.h"
#include "server/metadata/state/protections.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kLinkChangeTimeout{10};
constexpr std::chrono::seconds kLinkCatchUpTimeout{10};
constexpr std::chrono::milliseconds kLinkRetryInterval{50};
constexpr std::chrono::seconds kDefaultsReportInterval{30};  // Controllers of other releases do not store them.
constexpr std::size_t kCallsToOneBrokerMax = 1'200;          // Each proxy has a poll that waits at the driver.

std::int16_t level_needed_by(const LinkChange& change) {
  if (!change.state.empty()) return kLinksLevelOfState;
  if (change.notes.contains(kDrillNote) || !change.closed_topics.empty()) return kLinksLevelOfDrills;
  return links_level_of({.settings = change.settings.value_or(ConfigMap())});
}

LinkReply read_followed_state(const MetadataImage& image) {
  FollowedState state;
  for (const std::string_view mark : marks_on_standby())
    for (const ConfigResource& resource : resources_with_mark(image, mark))
      state[resource.name].insert(image.configs.of(resource).begin(), image.configs.of(resource).end());
  return to_link_json(state);
}

// `tiering` may be null.
Task<LinkReply> announce_losses(MetadataImagePtr image, const Tiering* tiering, Pool& pool) {
  const bool compacts = tiering != nullptr && tiering->settings().compacts_by_default;
  const bool has_key = tiering != nullptr && !tiering->settings().secrets_key_file.empty();
  const bool has_link = std::ranges::any_of(all_links(*image), is_unfinished);
  const auto find = [&] { return find_state_losses(*image, compacts, has_key, has_link); };
  AnnouncedLosses losses;
  losses.lost = co_await pool.run(find);
  if (tiering == nullptr) losses.lost.by_restore.clear();
  for (const LinkRecord& link : all_links(*image)) losses.has_standby |= link.notes.contains(kStandbyNote);
  co_return to_link_json(losses);
}

LinkReply read_salt(const MetadataImage& image, const LinkCall& call) {
  auto fields = from_link_json<ConfigMap>(call.body);
  if (!fields) return fields.error();
  if (fields->contains("all")) return to_link_json(producer_id_salts(image));
  return to_link_json(producer_id_salt(image, (*fields)["prefix"]));
}

}  // namespace

Links::Links(const Services& services, NodeDialer dialer)
    : services_(services),
      publisher_(services.get<NodeServices>().publisher),
      dialer_(std::move(dialer)),
      file_defaults_(defaults_of_file(services.config)) {
  copiers_ = std::make_unique<LinkCopiers>(*this);
  imports_ = std::make_unique<ImportServer>(*this);
  drivers_ = std::make_unique<LinkDrivers>(*this);
  kept_logs_ = std::make_unique<KeptLogCalls>(*this);
}

Links::~Links() = default;

MetadataImagePtr Links::image() const { return publisher_.published(); }
BrokerServices& Links::broker() const { return services_.get<BrokerServices>(); }
ControllerChannel& Links::controller() const { return services_.get<NodeServices>().controller; }
TenantStore* Links::tenants() const { return services_.has<TenantStore>() ? &services_.get<TenantStore>() : nullptr; }
std::vector<LinkStatus> Links::statuses() const { return drivers_->statuses(); }

void Links::start() {
  has_started_ = true;
  copiers_->start();
  drivers_->start();
}

// The parts stop first, so that they do not repeat the calls that fail.
void Links::stop() {
  if (calls_.is_stopped()) return;
  drivers_->stop();
  copiers_->stop();
  imports_->stop();
  kept_logs_->stop();
  calls_.stop();
  for (auto& [id, connections] : connections_) connections.close();
}

Task<void> Links::close() {
  stop();
  co_await tasks_.close();
  co_await kept_logs_->close();
  co_await drivers_->close();
  co_await copiers_->close();
}

Task<void> Links::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  if (concerns_links(changes)) broker().producer_ids.skip_to(producer_id_floor(*image));
  if (!calls_.is_stopped() && next_report_ <= shard().clock().now() && has_unreported_defaults(*image)) {
    next_report_ = shard().clock().now() + kDefaultsReportInterval;
    tasks_.spawn("report the defaults of the file", send_defaults());
  }
  if (calls_.is_stopped() || !has_links(*image)) co_return;
  co_await copiers_->apply(image, changes);
  tasks_.spawn("metadata for links", announce(image->last_offset.value + 1));
}

bool Links::has_unreported_defaults(const MetadataImage& image) const {
  const DynamicConfigs& stored = image.configs.of(file_defaults_resource(config().node_id));
  return stored != file_defaults_ && (!stored.empty() || keeps_deletions_ || has_protections(image));
}

Task<void> Links::report_defaults() {
  if (has_unreported_defaults(*image())) co_await send_defaults();
}

Task<void> Links::send_defaults() {
  DeletionChange change;
  change.user = fmt::format("the file of broker {}", config().node_id.value);
  change.broker = config().node_id.value;
  change.file_defaults.insert(file_defaults_.begin(), file_defaults_.end());
  const Instant deadline = shard().clock().now() + kLinkChangeTimeout;
  LinkCall call = deletion_call(kDeletionChangeVerb, change);
  auto asked = calls_.run(shard().tasks(), ask_controller(std::move(call), deadline), deadline, "The controller");
  static_cast<void>(co_await asked);  // apply() repeats it.
}

// A fenced broker may hang, and another one has taken over its work.
Task<void> Links::announce(std::int64_t metadata_end) {
  const auto published = co_await catch_up(metadata_end, Instant::max());
  if (!published) co_return;
  const MetadataImagePtr current = image();
  const ListenerView view(*current, config().inter_broker_listener_name);
  for (auto& [id, connections] : connections_)
    if (view.alive_endpoint(id) == nullptr) connections.disconnect_others({});
}

// Also informs the drivers, so that no caller is ahead of them.
Task<LinkResult<>> Links::catch_up(std::int64_t metadata_end, Instant deadline) {
  const auto published_end = [this] { return publisher_.published()->last_offset.value + 1; };
  while (published_end() < metadata_end && !calls_.is_stopped()) {
    if (shard().clock().now() >= deadline)
      co_return LinkError{fmt::format("The metadata of broker {} is behind.", config().node_id.value)};
    co_await publisher_.until_published(Offset{metadata_end}, kLinkRetryInterval);
  }
  if (calls_.is_stopped()) co_return TimedCalls::stopped();
  if (has_started_ && announced_end_ < metadata_end) {
    announced_end_ = published_end();
    drivers_->metadata_changed();
  }
  co_return LinkResult<>();
}

Task<LinkReply> Links::serve(LinkCall call) {
  const auto ready = co_await catch_up(call.metadata_end, shard().clock().now() + kLinkCatchUpTimeout);
  if (!ready) co_return ready.error();
  using Kind = PrivateCall::Kind;
  const Kind kind = find_link_call(call.verb).kind;
  if (kind == Kind::salt) co_return read_salt(*image(), call);
  if (call.verb == kStateVerb) {
    const auto read = [current = image()] { return read_followed_state(*current); };
    co_return co_await pool().run(read);
  }
  if (call.verb == kLossesVerb) co_return co_await announce_losses(image(), broker().tiering, pool());
  if (call.verb == kKeptLogsVerb) co_await report_defaults();  // The command that adds a protection waits for it.
  if (kind == Kind::kept_logs) co_return co_await kept_logs_->serve(std::move(call));
  if (kind == Kind::survey) co_return co_await copiers_->survey(std::move(call));
  if (kind == Kind::import_step) co_return co_await imports_->serve(std::move(call));
  if (kind != Kind::unknown && kind != Kind::change) co_return co_await drivers_->serve(std::move(call));
  co_return LinkError{std::string(kUnknownToBroker), true};
}

// The request is a task of the shard, because the channel to the controller closes after the broker.
Task<LinkResult<LinkChangeOutcome>> Links::decide(const LinkChange& change) {
  const Instant deadline = shard().clock().now() + kLinkChangeTimeout;
  LinkCall call{change.link, std::string(kLinkChangeVerb), to_link_json(change)};
  auto asked = calls_.run(shard().tasks(), ask_controller(std::move(call), deadline), deadline, "The controller");
  const LinkReply reply = co_await asked;
  if (!reply) co_return reply.error();
  co_return from_link_json<LinkChangeOutcome>(*reply);
}

// An older controller would make a part of the change, so an empty one asks for its level first.
Task<LinkResult<>> Links::change(LinkChange change) {
  if (const std::int16_t level = level_needed_by(change); level > 1) {
    if (auto supported = check_links_level(*image(), level); !supported) co_return supported;
    LinkChange nothing;
    nothing.link = change.link;
    const auto asked = co_await decide(nothing);
    if (!asked) co_return asked.error();
    if (asked->level < level)
      co_return LinkError{.message = "The active controller does not support this. Run this release of Muir on it.",
                          .is_final = true,
                          .is_unsupported = true};
  }
  const auto outcome = co_await decide(change);
  if (!outcome) co_return outcome.error();
  auto published = co_await catch_up(outcome->metadata_end, shard().clock().now() + kLinkCatchUpTimeout);
  if (!outcome->is_made) co_return LinkError{"The link was changed at the same time. Try again."};
  co_return std::move(published);
}

Task<LinkReply> Links::ask_controller(LinkCall call, Instant deadline) {
  KeptTexts texts;
  const auto request = make_link_request(call, texts);
  while (!calls_.is_stopped() && shard().clock().now() < deadline) {
    wire::IncrementalAlterConfigsResponse response;
    const auto reply = co_await controller().send(ControllerMessages(request, response));
    if (!reply) co_return LinkError{"The controller has not confirmed the change: " + reply.error().message()};
    if (response.responses.empty() || response.responses.front().error_code != wire::ErrorCode::NOT_CONTROLLER)
      co_return read_link_response(response);
    co_await sleep_until(shard().clock().now() + kLinkRetryInterval);
  }
  co_return LinkError{"No controller is active."};
}

Task<LinkReply> Links::call(NodeId broker, LinkCall call, std::chrono::milliseconds timeout) {
  const bool is_local = broker == config().node_id;
  call.metadata_end = is_local ? 0 : image()->last_offset.value + 1;
  Task<LinkReply> task = is_local ? serve(std::move(call)) : ask_broker(broker, std::move(call), timeout);
  return calls_.run(tasks_, std::move(task), shard().clock().now() + timeout, fmt::format("Broker {}", broker.value));
}

Task<LinkReply> Links::ask_broker(NodeId broker, LinkCall call, std::chrono::milliseconds timeout) {
  const NodeEndpoint* const endpoint =
      ListenerView(*image(), config().inter_broker_listener_name).alive_endpoint(broker);
  if (endpoint == nullptr) co_return LinkError{fmt::format("Broker {} is not running.", broker.value)};
  const NodeAddress address{endpoint->host, endpoint->port};
  KeptTexts texts;
  const auto request = make_link_request(call, texts);
  wire::IncrementalAlterConfigsResponse response;
  NodeClientPool& connections = connections_.try_emplace(broker, dialer_, kCallsToOneBrokerMax).first->second;
  const auto frame = co_await connections.exchange(address, MessagePair(request, response), timeout, timeout);
  if (!frame) co_return LinkError{fmt::format("Failed to call broker {}: {}.", broker.value, frame.error().message)};
  co_return read_link_response(response);
}

}  // namespace muir::server
