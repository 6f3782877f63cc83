#pragma once

namespace muir::server {

// Applies the variables with which a deployment of Apache Kafka has set up its log: LOG_DIR, KAFKA_LOG4J_ROOT_LOGLEVEL
// and KAFKA_LOG4J_LOGGERS.  Warns of those that it cannot apply.  Call it before other threads log.
void apply_log_environment();

}  // namespace muir::server
