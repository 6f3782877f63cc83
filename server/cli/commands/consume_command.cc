#include "server/cli/commands/consume_command.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <numeric>

#include <fmt/format.h>

#include "server/client/records/group_member.h"
#include "server/client/records/record_format.h"
#include "server/client/records/topic_reader.h"

namespace muir::server {
namespace {

constexpr std::size_t kOutputBytes = 64 * 1024;
constexpr std::chrono::seconds kCommitInterval{5};

volatile std::sig_atomic_t is_interrupted = 0;

// The first signal ends the command after the current request, with offsets committed; a second one ends it at once.
void stop_on_signals() {
  struct sigaction action{};
  action.sa_handler = [](int) { is_interrupted = 1; };
  action.sa_flags = SA_RESTART | SA_RESETHAND;
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) ::sigaction(signal, &action, nullptr);
}

// Buffers standard output and writes it in large chunks.  After a failure it writes nothing, and each flush() fails.
class Output {
 public:
  std::string& text() { return text_; }
  ClientResult<> flush_if_large() { return text_.size() >= kOutputBytes ? flush() : ClientResult<>(); }
  ClientResult<> flush() {
    const bool is_written =
        failure_ || (std::fwrite(text_.data(), 1, text_.size(), stdout) == text_.size() && std::fflush(stdout) == 0);
    text_.clear();
    if (!is_written) failure_ = client_system_error("cannot write to standard output");
    if (failure_) return *failure_;
    return {};
  }

 private:
  std::string text_;
  std::optional<ClientError> failure_;
};

// Refreshes `topic` if the group's leader assigned partitions that `topic` does not know yet.
ClientResult<> know_partitions(TopicClient& topic, const std::vector<std::int32_t>& partitions) {
  const std::int32_t last = partitions.empty() ? -1 : *std::ranges::max_element(partitions);
  if (last < topic.partition_count()) return {};
  auto refreshed = topic.refresh();
  if (!refreshed) return refreshed;
  if (last < topic.partition_count()) return {};
  return client_error(fmt::format("topic {} has no partition {}, which the group assigned", topic.topic(), last));
}

// Stays a member of the group.  After a rebalance, commits the offsets of the old partitions and continues with the new
// ones at the group's committed offsets.  `choice` applies to partitions without a committed offset.
ClientResult<> follow_group(GroupMember& member, TopicClient& topic, TopicReader& reader, OffsetChoice choice) {
  if (member.is_rebalancing()) {
    const auto committed = member.commit(reader.positions());
    if (!committed) return committed.error();
  }
  const auto assigned = member.poll();
  if (!assigned) return assigned.error();
  if (!*assigned) return {};
  auto known = know_partitions(topic, **assigned);
  if (!known) return known;
  auto offsets = member.committed(**assigned);
  if (!offsets) return offsets.error();
  std::vector<std::int32_t> others;
  for (const std::int32_t partition : **assigned)
    if (!offsets->contains(partition)) others.push_back(partition);
  if (choice.kind == OffsetChoice::Kind::stored) choice.kind = OffsetChoice::Kind::beginning;
  const auto found = reader.find_offsets(others, choice);
  if (!found) return found.error();
  offsets->insert(found->begin(), found->end());
  reader.assign(*offsets);
  return {};
}

void print_reset(std::int32_t partition, std::int64_t missing, std::int64_t next) {
  fmt::print(stderr, "muir consume: partition {} has no offset {}; reading continues at {}\n", partition, missing,
             next);
}

}  // namespace

struct ConsumeCommand::Options {
  std::string bootstrap_server = "localhost:9092";
  std::string command_config;
  std::string topic;
  std::optional<std::int32_t> partition;
  std::string offset;
  std::string group;
  std::string format;
  std::optional<std::string> key_delimiter;
  std::uint64_t count = 0;  // 0: all.
  bool exits_at_end = false;

  std::string format_text() const;
  ClientResult<> consume() const;
  ClientResult<> read(TopicClient& client, const Dialer& dialer, const RecordFormat& record_format,
                      OffsetChoice choice) const;
  ClientResult<std::vector<std::int32_t>> wanted_partitions(const TopicClient& client) const;
};

ConsumeCommand::ConsumeCommand(const Command& program)
    : options_(std::make_unique<Options>()), command_(program.add_command("consume", "Print the records of a topic")) {
  Options& options = *options_;
  command_.add("-b,--bootstrap-server", options.bootstrap_server, "Brokers to connect to first: HOST:PORT,...")
      .show_default();
  command_.add("-t,--topic", options.topic, "Topic to read").required();
  command_.add("-p,--partition", options.partition, "Read this partition only");
  command_.add("-o,--offset", options.offset,
               "Where to start: {beginning,end,stored,OFFSET,-COUNT,s@MILLISECONDS}; default: beginning");
  command_.add("-c,--count", options.count, "Stop after this many records");
  command_.add_flag("-e,--exit", options.exits_at_end,
                    "Exit at the end of the topic instead of waiting for more records");
  command_.add("-f,--format", options.format,
               "%s value, %k key, %h headers, %t topic, %p partition, %o offset, %T timestamp, %S and %K sizes; "
               "\\n \\t \\xHH");
  command_.add("-K,--key-delimiter", options.key_delimiter, "Print the key and this text before the value");
  command_.add("-g,--group", options.group,
               "Join this consumer group: start at its committed offsets, and commit what is printed");
  command_.add("--command-config", options.command_config, "File with Kafka's client settings, for TLS and SASL");
  command_.set_example("muir consume -t greetings -o -10 -e -f '%p %o %s\\n'");
  command_.set_action([this] { return run(); });
}

ConsumeCommand::~ConsumeCommand() = default;

int ConsumeCommand::run() const {
  const auto done = options_->consume();
  if (done) return 0;
  fmt::print(stderr, "muir consume: {}\n", done.error().message);
  return 1;
}

std::string ConsumeCommand::Options::format_text() const {
  if (!format.empty()) return format;
  std::string text;
  if (key_delimiter) {
    text = "%k";
    for (const char letter : *key_delimiter)
      text += letter == '%' || letter == '\\' ? std::string(2, letter) : std::string(1, letter);
  }
  return text + "%s\\n";
}

ClientResult<> ConsumeCommand::Options::consume() const {
  const auto record_format = RecordFormat::parse(format_text());
  if (!record_format) return record_format.error();
  const auto choice = OffsetChoice::parse(!offset.empty() ? offset : group.empty() ? "beginning" : "stored");
  if (!choice) return choice.error();
  if (choice->kind == OffsetChoice::Kind::stored && group.empty()) return client_error("-o stored needs a --group");
  if (partition && !group.empty()) return client_error("-p cannot be used with --group, which assigns the partitions");
  const auto dialer = Dialer::from_file(command_config);
  if (!dialer) return dialer.error();
  auto client = TopicClient::connect(bootstrap_server, *dialer, topic, false);
  if (!client) return client.error();
  stop_on_signals();
  return read(*client, *dialer, *record_format, *choice);
}

ClientResult<std::vector<std::int32_t>> ConsumeCommand::Options::wanted_partitions(const TopicClient& client) const {
  if (partition && (*partition < 0 || *partition >= client.partition_count()))
    return client_error(
        fmt::format("topic {} has no partition {}: it has {} partitions", topic, *partition, client.partition_count()));
  if (partition) return std::vector{*partition};
  std::vector<std::int32_t> all(static_cast<std::size_t>(client.partition_count()));
  std::iota(all.begin(), all.end(), 0);
  return all;
}

ClientResult<> ConsumeCommand::Options::read(TopicClient& client, const Dialer& dialer,
                                             const RecordFormat& record_format, OffsetChoice choice) const {
  TopicReader reader(client, {.on_reset = print_reset});
  std::optional<GroupMember> member;
  if (group.empty()) {
    const auto partitions = wanted_partitions(client);
    if (!partitions) return partitions.error();
    auto offsets = reader.find_offsets(*partitions, choice);
    if (!offsets) return offsets.error();
    reader.assign(*offsets);
  } else {
    member.emplace(bootstrap_server, dialer, group, topic);
  }

  Output output;
  std::uint64_t left = count > 0 ? count : std::numeric_limits<std::uint64_t>::max();
  const auto print = [&](std::int32_t index, const wire::RecordView& record) {
    record_format.print(topic, index, record, output.text());
    return --left > 0 && output.flush_if_large().has_value();
  };
  auto last_commit = std::chrono::steady_clock::now();
  while (!is_interrupted) {
    auto followed = member ? follow_group(*member, client, reader, choice) : ClientResult<>();
    if (!followed) return followed;
    const auto wants_more = reader.poll(print);
    auto written = output.flush();
    if (!written) return written;
    if (!wants_more) return wants_more.error();
    if (!*wants_more) break;
    if (exits_at_end) {
      const auto has_read_all = reader.has_read_all();
      if (!has_read_all) return has_read_all.error();
      if (*has_read_all) break;
    }
    if (const auto now = std::chrono::steady_clock::now(); member && now - last_commit >= kCommitInterval) {
      const auto committed = member->commit(reader.positions());
      if (!committed) return committed.error();
      last_commit = now;
    }
  }
  if (!member) return {};
  const auto committed = member->commit(reader.positions());
  member->leave();
  if (!committed) return committed.error();
  if (!*committed)
    return client_error("the last offsets were not committed: the group rebalances and reads the last records again");
  return {};
}

}  // namespace muir::server
