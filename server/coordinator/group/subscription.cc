#include "server/coordinator/group/subscription.h"

#include "wire/codec/interpreter.h"
#include "wire/codec/reader.h"
#include "wire/codec/valid_text.h"
#include "wire/schema/consumer_protocol_subscription.h"

namespace muir::server {

bool add_subscribed_topics(ByteView subscription, std::set<std::string, std::less<>>& topics) {
  wire::Reader reader(subscription);
  reader.read_int16();  // Skips the version that the member used.
  if (!reader.ok()) return false;
  wire::ConsumerProtocolSubscription decoded;
  if (!wire::decode(wire::ConsumerProtocolSubscription::table(), reader, 0, &decoded)) return false;
  wire::ReplacedTexts replaced;
  if (!wire::replace_invalid_text(decoded, replaced)) return false;
  for (const auto topic : decoded.topics) topics.emplace(topic);
  return true;
}

std::size_t count_subscribed_topics(ByteView subscription) {
  wire::Reader reader(subscription);
  reader.read_int16();
  const std::int32_t count = reader.read_count(false, sizeof(std::int16_t), 0);
  return count > 0 ? static_cast<std::size_t>(count) : 0;
}

}  // namespace muir::server
