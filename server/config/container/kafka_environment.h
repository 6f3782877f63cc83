#pragma once

#include "server/config/container/container_files.h"
#include "server/config/container/environment_settings.h"

namespace muir::server {

// Reads the variables of apache/kafka and confluentinc/cp-kafka: KAFKA_NUM_PARTITIONS is num.partitions.  Both take the
// names of key stores and of the files with their passwords from variables of their own, and listen on every interface
// at the advertised ports if no listeners are given.  Besides, `KAFKA_..._FILE` names a file with the value of a
// setting.
ConfigResult<EnvironmentSettings> read_kafka_environment(Environment environment, const ContainerFiles& files);

}  // namespace muir::server
