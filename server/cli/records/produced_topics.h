#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "server/client/records/record_sender.h"

namespace muir::server {

// The topics that `muir produce` writes to.  They share the connections.
class ProducedTopics {
 public:
  ProducedTopics(std::shared_ptr<BrokerLinks> links, RecordSender::Options options,
                 TopicClient::ProblemListener on_problem)
      : links_(std::move(links)), options_(options), on_problem_(std::move(on_problem)) {}

  // Returns the sender of a topic, which is created if the cluster allows it.
  ClientResult<RecordSender*> open(const std::string& topic);

  // These do the same as the functions of RecordSender, for all topics.
  ClientResult<> send();
  ClientResult<> flush();
  bool has_unsent() const;
  std::uint64_t acknowledged() const;

 private:
  std::shared_ptr<BrokerLinks> links_;
  RecordSender::Options options_;
  TopicClient::ProblemListener on_problem_;
  std::map<std::string, RecordSender> senders_;
};

}  // namespace muir::server
