#pragma once

#include <string>
#include <vector>

#include "server/client/connection/client_error.h"
#include "server/client/doctor/rules.h"

namespace muir::server::doctor {

// Reads the settings of a client as their author means them: without quotes and comments, and with Kafka's names for
// keys such as KAFKA_ACKS or spring.kafka.producer.acks.  Subject::problem names the values that Kafka would misread.
// Adds to `warnings` what it cannot examine.
ClientResult<Subject> read_client_subject(const std::string& file, std::vector<std::string>& warnings);

}  // namespace muir::server::doctor
