#include "server/cli/records/produced_topics.h"

#include <algorithm>
#include <thread>

namespace muir::server {

ClientResult<RecordSender*> ProducedTopics::open(const std::string& topic) {
  if (const auto found = senders_.find(topic); found != senders_.end()) return &found->second;
  auto client = TopicClient::open(links_, topic, true, on_problem_);
  if (!client) return client.error();
  if (senders_.empty()) links_->close_bootstrap_connection();  // Most commands have one topic.
  auto sender = RecordSender::create(std::move(*client), options_);
  if (!sender) return sender.error();
  return &senders_.emplace(topic, std::move(*sender)).first->second;
}

ClientResult<> ProducedTopics::send() {
  for (auto& [topic, sender] : senders_)
    if (auto sent = sender.send(); !sent) return sent;
  return {};
}

ClientResult<> ProducedTopics::flush() {
  for (;; std::this_thread::sleep_for(RecordSender::kBackoff))
    if (auto sent = send(); !sent || !has_unsent()) return sent;
}

bool ProducedTopics::has_unsent() const {
  return std::ranges::any_of(senders_, [](const auto& entry) { return entry.second.has_unsent(); });
}

std::uint64_t ProducedTopics::acknowledged() const {
  std::uint64_t count = 0;
  for (const auto& [topic, sender] : senders_) count += sender.acknowledged();
  return count;
}

}  // namespace muir::server
