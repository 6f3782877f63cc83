#pragma once

#include <set>
#include <string>

#include "wire/base/bytes.h"

namespace muir::server {

// Adds the topics of a consumer's embedded subscription (ConsumerProtocolSubscription).  Reads it as version 0, which
// every later version begins with.  Returns false if the bytes are no subscription: the topics of the member are then
// unknown.
bool add_subscribed_topics(ByteView subscription, std::set<std::string, std::less<>>& topics);

// Returns the number of topics in a consumer's subscription without decoding them, or 0 if it is not valid.
std::size_t count_subscribed_topics(ByteView subscription);

}  // namespace muir::server
