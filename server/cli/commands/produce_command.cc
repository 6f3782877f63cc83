#include "server/cli/commands/produce_command.h"

#include <array>
#include <cerrno>
#include <cstdio>
#include <vector>

#include <fmt/format.h>
#include <unistd.h>

#include "server/cli/command_line/compression_option.h"
#include "server/client/records/record_line.h"
#include "server/client/records/record_sender.h"
#include "wire/base/clock.h"

namespace muir::server {
namespace {

constexpr std::size_t kReadBytes = 256 * 1024;
constexpr std::size_t kLineBytesMax = std::size_t{1} << 30;

}  // namespace

struct ProduceCommand::Options {
  std::string bootstrap_server = "localhost:9092";
  std::string command_config;
  std::string topic;
  std::optional<std::int32_t> partition;
  RecordLine line;
  std::vector<std::string> headers;
  wire::CompressionType compression = wire::CompressionType::none;
  std::uint64_t count = 0;  // 0: all.

  ClientResult<> produce(std::uint64_t& acknowledged) const;
  ClientResult<> send_lines(RecordSender& sender) const;
};

ProduceCommand::ProduceCommand(const Command& program)
    : options_(std::make_unique<Options>()),
      command_(program.add_command("produce", "Write each line of standard input to a topic as a record")) {
  Options& options = *options_;
  command_.add("-b,--bootstrap-server", options.bootstrap_server, "Brokers to connect to first: HOST:PORT,...")
      .show_default();
  command_.add("-t,--topic", options.topic, "Topic to write to; created if the cluster allows it").required();
  command_.add("-p,--partition", options.partition, "Partition to write to; default: chosen by the key");
  command_.add("-k,--key", options.line.key, "Key of every record");
  command_.add("-K,--key-delimiter", options.line.key_delimiter, "Split each line into key and value at this text");
  command_.add("-H,--header", options.headers, "Header of every record: NAME=VALUE; may be repeated").take_one_value();
  add_compression_option(command_, options.compression);
  command_.add_flag("-Z,--null", options.line.empty_is_null,
                    "Write an empty key or value as null; a null value is a tombstone");
  command_.add("-c,--count", options.count, "Stop after this many records");
  command_.add("--command-config", options.command_config, "File with Kafka's client settings, for TLS and SASL");
  command_.set_example("echo hello | muir produce -t greetings");
  command_.set_action([this] { return run(); });
}

ProduceCommand::~ProduceCommand() = default;

int ProduceCommand::run() const {
  std::uint64_t acknowledged = 0;
  const auto done = options_->produce(acknowledged);
  if (done) return 0;
  fmt::print(stderr, "muir produce: {}\n", done.error().message);
  fmt::print(stderr, "muir produce: {} records were written before the error\n", acknowledged);
  return 1;
}

ClientResult<> ProduceCommand::Options::produce(std::uint64_t& acknowledged) const {
  const auto dialer = Dialer::from_file(command_config);
  if (!dialer) return dialer.error();
  auto client = TopicClient::connect(bootstrap_server, *dialer, topic, true);
  if (!client) return client.error();
  auto sender = RecordSender::create(std::move(*client), {{compression, {}}, partition});
  if (!sender) return sender.error();
  const auto sent = send_lines(*sender);
  acknowledged = sender->acknowledged();
  return sent;
}

// Sends the lines of each read() before it reads again, so that a record is written as soon as its line is typed.
ClientResult<> ProduceCommand::Options::send_lines(RecordSender& sender) const {
  std::vector<wire::RecordHeader> parsed_headers;
  for (const std::string& header : headers) {
    const auto parsed = read_header(header);
    if (!parsed) return parsed.error();
    parsed_headers.push_back(*parsed);
  }
  std::uint64_t left = count > 0 ? count : std::numeric_limits<std::uint64_t>::max();
  const auto add = [&](std::string_view text) -> ClientResult<> {
    if (text.empty() || left == 0) return {};  // Skips empty lines, as kcat does.
    --left;
    wire::NewRecord record = line.read(text);
    record.timestamp = system_clock().wall_ms();
    record.headers = parsed_headers;
    return sender.add(record);
  };
  std::string input;
  std::vector<char> chunk(kReadBytes);
  while (left > 0) {
    const ssize_t size = ::read(STDIN_FILENO, chunk.data(), chunk.size());
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) return client_system_error("cannot read standard input");
    input.append(chunk.data(), static_cast<std::size_t>(size));
    std::size_t begin = 0;
    for (std::size_t end; (end = input.find('\n', begin)) != std::string::npos; begin = end + 1) {
      const auto added = add(std::string_view(input).substr(begin, end - begin));
      if (!added) return added;
    }
    input.erase(0, begin);
    if (input.size() > kLineBytesMax)
      return client_error("a line of standard input is longer than the largest possible record");
    if (size == 0) {
      const auto added = add(input);  // The last line may have no newline.
      if (!added) return added;
      left = 0;
    }
    const auto flushed = sender.flush();
    if (!flushed) return flushed;
  }
  return {};
}

}  // namespace muir::server
