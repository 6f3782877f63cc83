#pragma once

#include "server/config/broker_config.h"
#include "server/config/topics/topic_config.h"
#include "server/metadata/image/topic_name.h"
#include "storage/log/files/log_config.h"

namespace muir::server {

// A topic's settings as its logs take them.
storage::LogConfig log_config_of(const TopicConfig& topic, const BrokerConfig& broker);

// Returns false for the topics that hold the cluster's own state.  They ignore remote.storage.enable.
bool can_be_tiered(StoredTopicView topic);

}  // namespace muir::server
