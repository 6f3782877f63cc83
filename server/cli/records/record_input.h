#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/cli/records/buffered_output.h"
#include "server/cli/records/produced_topics.h"
#include "server/cli/records/record_line.h"
#include "server/client/schemas/record_encoder.h"

namespace muir::server {

// Reads the standard input or files, and writes their records to topics.
class RecordInput {
 public:
  static constexpr std::size_t kRecordBytesMax = std::size_t{1} << 30;

  struct Options {
    std::vector<std::string> topics;  // Each gets every record.  Empty: a JSON line names its topic.
    RecordLine line;
    std::string delimiter = "\n";
    std::vector<wire::RecordHeader> headers;
    bool is_json = false;
    bool uses_json_partition = true;
    bool splits_files = false;  // Otherwise a file is one record.
    bool echoes = false;
    bool imitates_kafka = false;  // Lines are read as kafka-console-producer reads them.
    std::uint64_t count_max = 0;
    std::string key_schema, value_schema, message;  // As RecordEncoder takes them.  Empty: the bytes stay as they are.
    std::shared_ptr<SchemaRegistry> registry;
  };

  RecordInput(ProducedTopics& topics, Options options)
      : topics_(topics), options_(std::move(options)), left_(options_.count_max) {}

  // Reads `files`, or without any the standard input.  Blocks until all records are acknowledged.
  ClientResult<> send(const std::vector<std::string>& files);

 private:
  ClientResult<> read_all(int fd, bool is_split);
  ClientResult<bool> read_more(int fd, std::string& input);  // Returns false at the end.
  ClientResult<> add_text(std::string_view text, bool is_split);
  ClientResult<> add_as_kafka(std::string_view text);
  ClientResult<> add_line(std::string_view text);
  ClientResult<> add_json(std::string_view text);
  ClientResult<> add(const std::vector<std::string>& topics, const wire::NewRecord& record,
                     std::optional<std::int32_t> partition);
  ClientError reject_line(const std::string& reason);
  ClientResult<> encode(const std::string& topic, bool is_key, wire::NullableBytes& bytes, std::string& buffer);

  ProducedTopics& topics_;
  const Options options_;
  std::uint64_t left_;
  std::string source_ = "standard input";
  std::uint64_t line_number_ = 0;
  std::vector<char> chunk_ = std::vector<char>(256 * 1024);
  BufferedOutput echo_;
  std::map<std::string, RecordEncoder> encoders_;  // By the subject of the topic.
};

}  // namespace muir::server
