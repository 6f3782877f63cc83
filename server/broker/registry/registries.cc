#include "server/broker/registry/registries.h"

#include "server/broker/links/links.h"
#include "server/broker/services/broker_services.h"
#include "server/metadata/calls/link_json.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/publishing/metadata_lease.h"
#include "server/metadata/state/internal_topics.h"
#include "server/metadata/state/protections.h"
#include "server/runtime/log.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

using namespace std::chrono_literals;

constexpr auto kBriefWait = 50ms, kWriteRetryPause = 100ms;
constexpr auto kReadTimeout = 3s, kLoadTimeout = 10s, kWriteTimeout = 10s, kSweepInterval = 5s;

}  // namespace

Registries::Registries(const Services& services, const NodeDialer& dialer)
    : services_(services),
      client_(services.get<BrokerServices>().replicas, dialer,
              {.self = services.config.node_id,
               .listener = services.config.inter_broker_listener_name,
               .image = [&services] { return services.metadata.image(); },
               .timeout = kReadTimeout,
               .checks_leader_epoch = true}),
      writer_(services, dialer) {}

std::shared_ptr<Registries::Entry> Registries::entry_of(const std::string& topic) {
  std::shared_ptr<Entry>& entry = entries_[topic];
  if (!entry) entry = std::shared_ptr<Entry>(new Entry{{services_, client_, tasks_, topic}});
  entry->used_at = services_.clock.now();
  if (!is_armed() && !is_stopped_) home().timers().arm(*this, entry->used_at + kSweepInterval);
  return entry;
}

void Registries::fired() {
  const Instant now = services_.clock.now();
  std::erase_if(entries_, [&](const auto& one) {
    const auto& [topic, entry] = one;
    const bool is_needed = now - entry->used_at < kIdleMax && !client_.leader_of({topic}).topic_id.is_zero();
    if (is_needed || entry.use_count() > 1 || entry->registry.is_reading()) return false;
    const std::lock_guard lock(mutex_);
    recent_.erase(topic);
    return true;
  });
  if (!entries_.empty()) home().timers().arm(*this, now + kSweepInterval);
}

RegistryViewPtr Registries::recent(std::string_view topic) {
  const TopicImage* const known = services_.metadata.image()->topics.find(StoredTopicView(topic));
  if (known == nullptr) return empty_;
  const Instant now = services_.clock.now();
  const std::lock_guard lock(mutex_);
  const auto found = recent_.find(topic);
  if (found == recent_.end() || found->second.topic_id != known->id) return nullptr;
  if (now - found->second.asked_at < kRecentMax) return found->second.view;
  found->second.asked_at = now;
  return nullptr;
}

Task<RegistryReading> Registries::read(const std::string& topic, bool needs_fresh) {
  const auto at_home = [&] { return read(topic, needs_fresh); };
  if (Shard::current() != &home()) co_return co_await call(home(), at_home);
  if (is_stopped_)
    co_return RegistryReading{nullptr, RegistryError{RegistryCode::unavailable, "The broker is stopping"}};
  if (client_.leader_of({topic}).topic_id.is_zero()) co_return RegistryReading{empty_};
  const std::shared_ptr<Entry> entry = entry_of(topic);
  const std::chrono::milliseconds patience = !entry->registry.is_loaded() ? kLoadTimeout
                                             : needs_fresh                ? kReadTimeout
                                                                          : kBriefWait;
  RegistryReading reading = co_await entry->registry.read(patience);
  Recent newest{reading.view, reading.topic_id, services_.clock.now()};
  const std::lock_guard lock(mutex_);
  std::swap(recent_[topic], newest);
  co_return reading;
}

Task<bool> Registries::may_deny_ids() {
  const Instant now = services_.clock.now();
  return services_.get<BrokerServices>().lease->confirm(now - services_.config.broker_session_timeout_ms / 2,
                                                        now + kReadTimeout);
}

Task<RegistryReply> Registries::write(const std::string& topic, const RegistryCall& wanted) {
  const auto at_home = [&] { return write(topic, wanted); };
  if (Shard::current() != &home()) co_return co_await call(home(), at_home);
  const Instant deadline = services_.clock.now() + kWriteTimeout;
  const std::shared_ptr<Entry> entry = entry_of(topic);
  const auto turn = co_await entry->forwarding.turn();
  RegistryResult<RegistryReply> result =
      RegistryError{RegistryCode::timed_out, "The earlier changes have taken too long"};
  while (!is_stopped_ && services_.clock.now() < deadline) {
    result = co_await send_to_leader(topic, wanted, deadline);
    if (result || result.error().code != RegistryCode::no_leader) break;
    co_await sleep_until(services_.clock.now() + kWriteRetryPause);
  }
  if (result) co_await read(topic, false);
  co_return result ? *result : result.error().reply();
}

Task<RegistryResult<RegistryReply>> Registries::send_to_leader(const std::string& topic, const RegistryCall& wanted,
                                                               Instant deadline) {
  const NamedPartition partition{topic};
  if (client_.leader_of(partition).topic_id.is_zero()) {
    const auto created = co_await writer_.create_topic(topic);
    if (!created) co_return created.error();
  }
  const NodeId leader = client_.leader_of(partition).node;
  if (leader == kNoNode || leader == services_.config.node_id) co_return co_await commit(topic, wanted, deadline);
  LinkCall forwarded{topic, std::string(kRegistryVerb) + ".write", to_link_json(wanted)};
  const LinkReply reply =
      co_await services_.get<BrokerServices>().links->call(leader, std::move(forwarded), kWriteTimeout + 1s);
  const auto result = reply ? from_link_json<RegistryReply>(*reply) : reply.error();
  if (!result) {
    log_info("Failed to forward a change of schemas", field("topic", topic), field("error", result.error().message));
    co_return RegistryError{RegistryCode::forwarding_failed,
                            result.error().is_final ? "The leader of the topic _schemas must be this release of Muir"
                                                    : "The leader of the topic _schemas has not responded"};
  }
  const boost::json::value failure = json_members::parse_or_null(result->status < 500 ? "null" : result->body);
  if (json_members::integer(failure, "error_code") != static_cast<int>(RegistryCode::no_leader)) co_return *result;
  co_return RegistryError{RegistryCode::no_leader, std::string(json_members::text(failure, "message"))};
}

Task<RegistryResult<RegistryReply>> Registries::commit(const std::string& topic, const RegistryCall& wanted,
                                                       Instant deadline) {
  const std::shared_ptr<Entry> entry = entry_of(topic);
  const auto turn = co_await entry->committing.turn();
  if (is_stopped_ || client_.leader_of({topic}).node != services_.config.node_id)
    co_return RegistryError{RegistryCode::no_leader, "The topic _schemas has no leader"};
  if (services_.clock.now() >= deadline)
    co_return RegistryError{RegistryCode::timed_out, "The earlier changes have taken too long"};
  co_return co_await writer_.commit(entry->registry, wanted, deadline);
}

Task<LinkReply> Registries::serve_forwarded(const LinkCall& forwarded) {
  const auto at_home = [&] { return serve_forwarded(forwarded); };
  if (Shard::current() != &home()) co_return co_await call(home(), at_home);
  const auto wanted = from_link_json<RegistryCall>(forwarded.body);
  if (!wanted || forwarded.link.substr(owner_prefix_of(forwarded.link).size()) != kSchemasTopic)
    co_return LinkError{"The call is not about a schema registry.", true};
  const auto result = co_await commit(forwarded.link, *wanted, services_.clock.now() + kWriteTimeout);
  co_return to_link_json(result ? *result : result.error().reply());
}

void Registries::stop() {
  is_stopped_ = true;
  cancel();
  client_.close();
  writer_.close();
}

Task<void> Registries::close() {
  stop();
  co_await tasks_.close();
}

}  // namespace muir::server
