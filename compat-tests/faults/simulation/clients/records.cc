#include "compat-tests/faults/simulation/clients/records.h"

#include "compat-tests/faults/simulation/clients/batches.h"
#include "compat-tests/faults/simulation/clients/partition_requests.h"
#include "compat-tests/faults/simulation/clients/response_checks.h"

namespace muir::simulation {

std::optional<std::int64_t> produce_once(Connection& broker, const std::string& topic, std::int32_t partition,
                                         const std::string& value, Duration timeout) {
  const PartitionName name{topic, partition};
  const ProduceResult result = produce_to(broker, name, encode_batch({Record{.value = value}}), {.timeout = timeout});
  if (!check_success_leniently(result.error, "Produce", name.to_string())) return std::nullopt;
  return result.base_offset;
}

std::vector<Record> records_of(ByteView batches) {
  std::int64_t position = 0;
  return decode_batches({.records = wire::Records::of(batches)}, position, "fetched records");
}

std::vector<Record> read_partition(ClusterClient& client, const std::string& topic, std::int32_t partition) {
  return read_whole_log(client, {topic, partition}, IsolationLevel::read_committed).records;
}

}  // namespace muir::simulation
