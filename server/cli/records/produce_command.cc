#include "server/cli/records/produce_command.h"

#include <random>
#include <vector>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/cli/command_line/compression_option.h"
#include "server/cli/command_line/printable_text.h"
#include "server/cli/records/record_format.h"
#include "server/cli/records/record_input.h"
#include "server/cli/records/transfer_options.h"
#include "server/client/connection/operation_result.h"

namespace muir::server {

struct ProduceCommand::Options {
  TransferOptions transfer;
  RecordInput::Options input;
  std::vector<std::string> files;
  std::vector<std::string> headers;
  std::optional<wire::CompressionType> compression;
  bool prints_json = false;
  std::string registry_url;

  ClientResult<RecordInput::Options> input_options() const;
  ClientResult<RecordSender::Options> sender_options(ClientProperties& properties) const;
  ClientResult<> produce(std::uint64_t& acknowledged) const;
};

ProduceCommand::ProduceCommand(const Command& program)
    : options_(std::make_unique<Options>()),
      command_(program.add_command("produce", "Write each line of standard input to a topic as a record")) {
  Options& options = *options_;
  RecordInput::Options& input = options.input;
  command_
      .add("-t,--topic", options.transfer.topics,
           "Topic to write to; created if the cluster allows it; may be repeated")
      .take_one_value()
      .not_empty();
  command_.add("-p,--partition", options.transfer.partition, "Partition to write to; default: chosen by the key");
  command_.add("-k,--key", input.line.key, "Key of every record that has none");
  command_.add("-K,--key-delimiter", input.line.key_delimiter,
               "Split each line into key and value at this text; \\t \\xHH");
  command_.add("-D,--delimiter", input.delimiter, "Split the input into records at this text; default: \\n")
      .not_empty();
  command_.add("-H,--header", options.headers, "Header of every record: NAME=VALUE; may be repeated").take_one_value();
  add_compression_option(command_, options.compression);
  command_.add_flag("-Z,--null", input.line.empty_is_null,
                    "Write an empty key or value as null; a null value is a tombstone");
  command_.add_flag("-J,--json", input.is_json, "Read JSON Lines, as `muir consume -J` prints them");
  command_.add("FILE", options.files, "Read these files; each is one record, unless -l or -J is given");
  command_.add_flag("-l,--lines", input.splits_files, "Split the files into records, like standard input");
  command_.add_flag("-T,--tee", input.echoes, "Copy the input to standard output");
  command_.add_flag("-P", options.transfer.has_mode, "kcat's name for this command");
  command_.add_flag("--as-kafka-tool", input.imitates_kafka, "Read lines as kafka-console-producer does");
  add_output_option(command_, options.prints_json, "--output");
  const Command schemas = command_.add_group("Schemas", 0, 0);
  schemas
      .add("--value-schema", input.value_schema,
           "Encode JSON values by a schema: latest (of TOPIC-value), a subject or an id")
      .not_empty();
  schemas.add("--key-schema", input.key_schema, "The same for keys").not_empty();
  schemas.add("--message", input.message, "Protobuf message of the values; default: the first").not_empty();
  schemas.add("-r,--schema-registry", options.registry_url, "URL of a schema registry other than the cluster's")
      .not_empty();
  options.transfer.add_to(command_);
  command_.set_example("echo hello | muir produce -t greetings");
  command_.set_action([this] { return run(); });
}

ProduceCommand::~ProduceCommand() = default;

int ProduceCommand::run() const {
  if (options_->transfer.topic_names().empty() && !options_->input.is_json) return reject_missing_topic();
  std::uint64_t acknowledged = 0;
  const auto done = options_->produce(acknowledged);
  if (options_->prints_json) {
    boost::json::object result;
    result["record_count"] = acknowledged;
    if (!done) {
      const auto error = operations::operation_error(done.error());
      boost::json::object& failure = result["error"].emplace_object();
      if (done.error().code != wire::ErrorCode::NONE) failure["name"] = error.name();
      failure["message"] = error.message;
    }
    fmt::print("{}\n", escape_controls(boost::json::serialize(result)));
  }
  if (done) return 0;
  print_notice("muir produce", done.error().message);
  print_notice("muir produce", fmt::format("{} records were written before the error", acknowledged));
  return 1;
}

ClientResult<RecordInput::Options> ProduceCommand::Options::input_options() const {
  RecordInput::Options chosen = input;
  chosen.topics = transfer.topic_names();
  if (input.is_json && (input.line.key_delimiter || input.line.empty_is_null))
    return client_error("-K and -Z cannot be used with -J");
  if (input.line.key_delimiter && !files.empty() && !input.splits_files)
    return client_error("-K needs -l: without it, each file is one value");
  chosen.delimiter = unescape_delimiter(input.delimiter);
  if (input.line.key_delimiter) chosen.line.key_delimiter = unescape_delimiter(*input.line.key_delimiter);
  chosen.uses_json_partition = !transfer.partition;
  chosen.count_max = transfer.count_max();
  for (const std::string& header : headers) {
    const auto parsed = read_header(header);
    if (!parsed) return parsed.error();
    chosen.headers.push_back(*parsed);
  }
  return chosen;
}

ClientResult<RecordSender::Options> ProduceCommand::Options::sender_options(ClientProperties& properties) const {
  RecordSender::Options sender{.partition = transfer.fixed_partition(), .first_turn = std::random_device()() / 2};
  if (compression) {
    sender.compression.type = *compression;
  } else {
    for (const auto& [name, codec] : compression_names())
      if (properties.take_one_of("compression.type", {name})) sender.compression.type = codec;
  }
  if (properties.take_one_of("acks", {"all", "-1", "1"}) == "1") sender.acks = 1;
  const auto idempotence = properties.take_one_of("enable.idempotence", {"true", "false"});
  if (idempotence == "true" && sender.acks == 1) return client_error("enable.idempotence=true needs acks=all");
  sender.is_idempotent = idempotence != "false" && sender.acks != 1;
  const auto partitioner = properties.take_one_of("partitioner", {"murmur2_random", "consistent_random", "random"});
  if (partitioner == "consistent_random") sender.partitioner = RecordSender::Partitioner::crc32;
  if (partitioner == "random") sender.partitioner = RecordSender::Partitioner::ignore_keys;
  const auto timeout = properties.take_duration("delivery.timeout.ms");
  if (!timeout) return timeout.error();
  sender.delivery_timeout = transfer.retry_timeout(*timeout);
  return sender;
}

ClientResult<> ProduceCommand::Options::produce(std::uint64_t& acknowledged) const {
  auto reading = input_options();
  if (!reading) return reading.error();
  auto target = transfer.resolve();
  if (!target) return target.error();
  const auto sending = sender_options(target->properties());
  if (!sending) return sending.error();
  if (!input.key_schema.empty() || !input.value_schema.empty()) {
    auto registry = target->take_registry(registry_url);
    if (!registry) return registry.error();
    reading->registry = std::move(*registry);
  } else if (!registry_url.empty() || !input.message.empty()) {
    return client_error("-r and --message need --value-schema or --key-schema");
  }
  target->print_warnings();
  ProducedTopics topics(std::make_shared<BrokerLinks>(target->bootstrap_servers(), target->dialer()), *sending,
                        transfer.retry_printer("muir produce"));
  auto sent = RecordInput(topics, std::move(*reading)).send(files);
  acknowledged = topics.acknowledged();
  return sent;
}

}  // namespace muir::server
