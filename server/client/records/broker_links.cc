#include "server/client/records/broker_links.h"

#include <algorithm>

#include <fmt/format.h>

#include "wire/schema/metadata_request.h"

namespace muir::server {

Instant next_attempt_after(Instant began) {
  constexpr std::chrono::milliseconds kPauseMin{100}, kPauseMax{30'000};
  const Instant now = std::chrono::steady_clock::now();
  return now + std::clamp<Instant::duration>(2 * (now - began), kPauseMin, kPauseMax);
}

bool BrokerLinks::has_failed_recently(const std::string& address) const {
  const auto found = links_.find(address);
  return found != links_.end() && !found->second.error.message.empty() &&
         std::chrono::steady_clock::now() < found->second.next_attempt + std::chrono::seconds(30);
}

ClientResult<ResponseFrame> BrokerLinks::exchange(const std::string& address, MessagePair messages,
                                                  std::chrono::milliseconds timeout_min) {
  constexpr std::chrono::milliseconds kTimeoutMax = BrokerClient::kTimeout;
  Link& link = links_[address];
  const Instant began = std::chrono::steady_clock::now();
  if (began < link.next_attempt) return link.error;
  const auto failed = [&](const ClientError& error) {
    link.next_attempt = next_attempt_after(began);
    link.error = error;
    return error;
  };
  const auto broker = cluster_.broker(address);
  if (!broker) return failed(broker.error());
  last_address_ = (*broker)->address();
  if ((*broker)->versions().of(messages.api_key()) < 0) {
    return client_error((*broker)->describe_unserved(messages), wire::ErrorCode::UNSUPPORTED_VERSION);
  }
  const auto timeout = std::max(timeout_min, brokers_.size() > 1 ? link.timeout + link.throttle : kTimeoutMax);
  auto frame = (*broker)->exchange(messages, timeout, messages.versions().max);
  link.error = {};
  if (frame) return frame;
  if (std::chrono::steady_clock::now() - began > timeout / 2) link.timeout = std::min(2 * link.timeout, kTimeoutMax);
  return failed(frame.error());
}

ClientResult<operations::Received<wire::MetadataResponse>> BrokerLinks::describe(const std::string& topic,
                                                                                 bool creates_topic) {
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = creates_topic;
  request.topics.emplace().emplace_back().name = topic;
  std::vector<std::string> sources{metadata_source_};
  sources.insert(sources.end(), brokers_.begin(), brokers_.end());
  if (!metadata_source_.empty()) sources.emplace_back(operations::kAnyBroker);
  ClientError error;
  for (const std::string& source : sources) {
    auto response = call<wire::MetadataResponse>(source, request);
    if (!response) {
      if (error.message.empty()) error = response.error();
      continue;
    }
    metadata_source_ = source;
    brokers_.clear();
    for (const auto& broker : response->brokers) brokers_.push_back(format_address(broker.host, broker.port));
    return response;
  }
  return error;
}

}  // namespace muir::server
