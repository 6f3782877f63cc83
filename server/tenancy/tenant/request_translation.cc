#include <algorithm>
#include <utility>

#include "auth/sasl/digest.h"
#include "server/tenancy/tenant/member_metadata.h"
#include "server/tenancy/tenant/name_pattern.h"
#include "server/tenancy/tenant/translation_state.h"
#include "wire/base/java_integer.h"
#include "wire/schema/describe_topic_partitions_request.h"

namespace muir::server {
namespace {

using wire::ApiKey;
using wire::Entity;
using wire::EntityKind;

constexpr std::string_view kConsumerProtocol = "consumer";
// The longest string that fits in a message or in a record of a coordinator.
constexpr std::size_t kNameBytesMax = INT16_MAX;

// Returns a stored name of at most kNameBytesMax, in which a hash stands for the end.  Lists show that name, and it
// reaches the same object.
std::string shortened(std::string_view stored) {
  const OwnedBytes digest = auth::hash(auth::Digest::sha_256, as_bytes(stored));
  Uuid id;
  std::copy_n(digest.begin(), id.bytes.size(), id.bytes.begin());
  const std::string end = id.to_string();
  std::size_t size = kNameBytesMax - end.size();
  for (int i = 0; i < 3 && (stored[size] & 0xc0) == 0x80; ++i) --size;  // Keeps a UTF-8 character whole.
  return std::string(stored.substr(0, size)) + end;
}

// Returns whether the API refuses the empty group id before it looks for the group.  The others treat it as the id of a
// group, which each tenant then has for itself.
bool refuses_empty_group(ApiKey api) {
  return api == ApiKey::JOIN_GROUP || api == ApiKey::SYNC_GROUP || api == ApiKey::HEARTBEAT ||
         api == ApiKey::LEAVE_GROUP || api == ApiKey::CONSUMER_GROUP_HEARTBEAT ||
         api == ApiKey::SHARE_GROUP_HEARTBEAT || api == ApiKey::STREAMS_GROUP_HEARTBEAT;
}

class RequestTranslation final : public wire::EntityVisitor {
 public:
  explicit RequestTranslation(TranslationState& state) : state_(state) {}

  void text(const Entity& entity, std::string_view& value) override {
    switch (entity.kind) {
      case EntityKind::topic_name:
        return topic(value);
      case EntityKind::group:
        return add_prefix_if(!value.empty() || !refuses_empty_group(state_.api), value);
      case EntityKind::transactional_id:
        return add_prefix_if(!value.empty(), value);
      case EntityKind::coordinator_key:
        return add_prefix_if(true, value);
      case EntityKind::topic_regex:
      case EntityKind::transactional_id_regex:
        return pattern(value);
      case EntityKind::config_resource_name:
        return config_resource(entity.selector, value);
      case EntityKind::config_value:
        if (entity.selector.text == kDeadLetterTopicKey) topic(value);
        return;
      default:
        return;
    }
  }

  void uuid(const Entity& entity, Uuid& value) override {
    if (entity.kind != EntityKind::topic_id) return;
    value = state_.session.topic_ids().to_stored(value);
    // These two are the frequent requests, and their responses have no message outside of a topic.
    if (state_.api != ApiKey::PRODUCE && state_.api != ApiKey::FETCH) state_.topic_ids.push_back(value);
  }

  // SyncGroup need not name the protocol, and a coordinator then may read the bytes as those of consumers.  Bytes of
  // another protocol that happen to have that form are restored in the response.
  void bytes(const Entity& entity, ByteView& value) override {
    if (entity.selector.text.value_or(kConsumerProtocol) != kConsumerProtocol) return;
    if (auto translated = translate_member_metadata(entity.kind, value, *this))
      value = as_bytes(state_.keep(std::move(*translated)));
  }

  void number(const Entity& entity, std::int64_t& value) override {
    const auto number = static_cast<std::int32_t>(value);
    if (entity.kind == EntityKind::node_id) value = node_id(number);
    // No session has the id 0, so the broker responds as it does for a session that has expired.
    if (entity.kind == EntityKind::fetch_session && !state_.session.has_fetch_session(number)) value = 0;
  }

  void null(const Entity&) override {}

 private:
  void add_prefix_if(bool is_needed, std::string_view& name) {
    if (!is_needed) return;
    const std::string& prefix = state_.tenant().prefix();
    std::string stored;
    stored.reserve(prefix.size() + name.size());
    stored.append(prefix).append(name);
    if (stored.size() <= kNameBytesMax) {
      name = state_.keep(std::move(stored));
      return;
    }
    const std::string_view original = std::exchange(name, state_.keep(shortened(stored)));
    state_.shortened_names.emplace(name, original);
  }

  void topic(std::string_view& name) { add_prefix_if(!is_invalid_name(name), name); }

  // An empty pattern means that there is none.  Each is compiled, so those beyond the limit become invalid instead.
  void pattern(std::string_view& value) {
    if (value.empty()) return;
    const bool is_allowed = state_.patterns.size() < TranslationState::kRememberedMax;
    const std::string_view stored = state_.keep(to_stored_pattern(state_.tenant().prefix(), is_allowed ? value : "("));
    if (is_allowed) state_.patterns.emplace_back(stored, value);
    value = stored;
  }

  void config_resource(const wire::Selector& type, std::string_view& name) {
    // Java also reads the digits of other scripts.  With the prefix, no such text is the id of a node.
    const auto number = names_a_node(type) ? parse_java_integer<std::int32_t>(name) : std::nullopt;
    if (!number) return add_prefix_if(!name.empty(), name);
    name = state_.keep(std::to_string(node_id(*number)));
  }

  // A number without a node must not reach the broker as it is: the response would show whether a node has that id.
  std::int32_t node_id(std::int32_t number) {
    if (number < 0) return number;
    if (const auto id = state_.tenant().nodes().node_id_of(number)) return *id;
    std::vector<std::int32_t>& unknown = state_.unknown_nodes;
    const auto index = static_cast<std::size_t>(std::ranges::find(unknown, number) - unknown.begin());
    if (index == unknown.size() && index < TranslationState::kRememberedMax) unknown.push_back(number);
    return TranslationState::stand_in_for(index);
  }

  TranslationState& state_;
};

// Pages of all topics begin at the tenant's prefix.  Otherwise the topics of others would fill them.
void skip_other_topics(TranslationState& state, wire::DescribeTopicPartitionsRequest& request) {
  if (!request.topics.empty() || (request.cursor && state.tenant().owns(request.cursor->topic_name))) return;
  if (!request.cursor) request.cursor.emplace(wire::DescribeTopicPartitionsRequest::Cursor{});
  request.cursor->topic_name = state.keep(state.tenant().prefix());
}

}  // namespace

void translate_request(TranslationState& state, const wire::MessageTable& table, std::int16_t version, void* message) {
  RequestTranslation translation(state);
  wire::visit_entities(table, version, message, translation);
  std::ranges::sort(state.topic_ids);
  if (state.api == ApiKey::DESCRIBE_TOPIC_PARTITIONS)
    skip_other_topics(state, *static_cast<wire::DescribeTopicPartitionsRequest*>(message));
}

}  // namespace muir::server
