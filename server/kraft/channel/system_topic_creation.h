#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "server/errors/api_error.h"
#include "server/kraft/channel/controller_channel.h"

namespace muir::server {

// Describes a system topic to create.  Its other settings come from the table of system_topics.h, if it is there.
struct NewSystemTopic {
  std::string name;
  std::int32_t partitions = 1;
  std::int16_t replicas = 1;
  std::map<std::string, std::string> settings = {};
  bool validates_only = false;
};

// Succeeds also if the topic exists.  An error has a message, and is REQUEST_TIMED_OUT if the controller has not
// responded.
Task<ApiError> create_system_topic(ControllerChannel& controller, const NewSystemTopic& topic);

}  // namespace muir::server
