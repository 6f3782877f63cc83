#include "server/cli/records/consume_command.h"

#include <csignal>

#include <fmt/format.h>
#include <unistd.h>

#include "server/cli/command_line/printable_text.h"
#include "server/cli/records/buffered_output.h"
#include "server/cli/records/consumed_topics.h"
#include "server/cli/records/record_printer.h"
#include "server/cli/target/time_option.h"
#include "wire/base/clock.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

constexpr unsigned kStopSecondsMax = 5;  // Docker allows 10.

volatile std::sig_atomic_t is_interrupted = 0;

void end_without_waiting(int) {
  constexpr std::string_view kNotice =
      "muir consume: stopped while a broker or the output did not respond; a group may read the last records again\n";
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, kNotice.data(), kNotice.size());
  ::_exit(1);
}

// Only a second Ctrl-C means haste.  `timeout` sends its signal twice, to the command and to its process group.
void begin_to_stop(int signal) {
  if (is_interrupted != 0 && signal == SIGINT) ::_exit(128 + signal);
  if (is_interrupted == 0) ::alarm(kStopSecondsMax);
  is_interrupted = 1;
}

// The first signal ends the command after the current request, with offsets committed, or after kStopSecondsMax
// without them.
void stop_on_signals() {
  struct sigaction action{};
  action.sa_flags = SA_RESTART;
  action.sa_handler = end_without_waiting;
  ::sigaction(SIGALRM, &action, nullptr);
  action.sa_handler = begin_to_stop;
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) ::sigaction(signal, &action, nullptr);
}

// Says how much a search has left to read.  A terminal gets a line that changes, and a file gets one every few seconds.
class SearchProgress {
 public:
  ~SearchProgress() { erase(); }

  void set(std::uint64_t found, std::int64_t offsets_left) {
    if (offsets_left == 0) return erase();
    const Instant now = system_clock().now();
    if (now < next_) return;
    next_ = now + (is_on_terminal_ ? kLineInterval : kNoticeInterval);
    const std::string text = fmt::format("Searching: {} found, {} offsets left", found, offsets_left);
    if (!is_on_terminal_) return print_notice("muir consume", text);
    std::fputs(fmt::format("\x1b[K{}\r", text).c_str(), stderr);
    is_drawn_ = true;
  }

  // Erases the line if records are about to be printed into it.
  void before_output() {
    if (is_output_on_terminal_) erase();
  }

 private:
  static constexpr std::chrono::milliseconds kLineInterval{250}, kNoticeInterval{5000};

  void erase() {
    if (std::exchange(is_drawn_, false)) std::fputs("\x1b[K", stderr);
  }

  bool is_on_terminal_ = ::isatty(STDERR_FILENO) == 1 && environment_variable("TERM") != "dumb";
  bool is_output_on_terminal_ = ::isatty(STDOUT_FILENO) == 1;
  bool is_drawn_ = false;
  Instant next_ = system_clock().now() + (is_on_terminal_ ? std::chrono::milliseconds(0) : kNoticeInterval);
};

}  // namespace

struct ConsumeCommand::Options {
  TransferOptions transfer;
  PrintOptions print;
  std::vector<std::string> more_topics;
  std::vector<std::string> offsets;
  std::string since;
  std::string until;
  std::string until_offset;
  std::string group;
  std::string kcat_group;
  std::int64_t idle_ms = 0;
  bool exits_at_end = false;
  bool is_unbuffered = false;

  // Sets the ends in `reader`.  Returns the start, if one is given.
  ClientResult<std::optional<OffsetChoice>> read_range(TopicReader::Options& reader) const;
  ClientResult<ConsumedTopics::Plan> make_plan(ClientProperties& properties) const;
  ClientResult<> consume() const;
  ClientResult<> read(ConsumedTopics& topics, RecordPrinter& printer, std::uint64_t& count) const;
};

ConsumeCommand::ConsumeCommand(const Command& program)
    : options_(std::make_unique<Options>()), command_(program.add_command("consume", "Print the records of topics")) {
  Options& options = *options_;
  command_.add("-t,--topic", options.transfer.topics, "Topic to read, or ^REGEX; may be repeated")
      .take_one_value()
      .not_empty();
  command_.add("TOPIC", options.more_topics, "The same as --topic");
  command_.add("-p,--partition", options.transfer.partition, "Read this partition only");
  command_
      .add("-o,--offset", options.offsets,
           "Where to start: {beginning,end,stored,OFFSET,-COUNT,s@TIME}; default: beginning. Where to stop: e@TIME")
      .take_one_value();
  command_.add("--since", options.since, "Print the records from this time on: " + kTimeForms).not_empty();
  command_.add("--until", options.until, "Print the records before this time, and exit").not_empty();
  command_.add("--until-offset", options.until_offset, "Stop before this offset, or at the end").not_empty();
  command_.add_flag("-e,--exit", options.exits_at_end,
                    "Exit at the end of the topic instead of waiting for more records");
  command_.add("--idle-ms", options.idle_ms, "Exit when no record has been printed for this long");
  command_.add("-g,--group", options.group,
               "Join this consumer group: start at its committed offsets, and commit what is read");
  command_
      .add("-G", options.kcat_group,
           "The same with kcat's rules: a new group starts at the end, and -o overrides commits")
      .not_empty();
  command_.add_flag("-u,--unbuffered", options.is_unbuffered, "Write each record at once");
  command_.add_flag("-C", options.transfer.has_mode, "kcat's name for this command");
  options.print.add_to(command_);
  options.transfer.add_to(command_);
  command_.set_example("muir consume -t greetings -o -10 -e -f '%p %o %s\\n'");
  command_.set_action([this] { return run(); });
}

ConsumeCommand::~ConsumeCommand() = default;

int ConsumeCommand::run() const {
  std::vector<std::string>& topics = options_->transfer.topics;
  topics.insert(topics.end(), options_->more_topics.begin(), options_->more_topics.end());
  if (options_->transfer.topic_names().empty()) return reject_missing_topic();
  const auto done = options_->consume();
  if (done) return 0;
  print_notice("muir consume", done.error().message);
  return 1;
}

ClientResult<std::optional<OffsetChoice>> ConsumeCommand::Options::read_range(TopicReader::Options& reader) const {
  std::vector<std::string> bounds = offsets;
  std::erase(bounds, "");
  if (!since.empty()) bounds.push_back("s@" + since);
  if (!until.empty()) bounds.push_back("e@" + until);
  std::optional<OffsetChoice> start;
  for (const std::string& text : bounds) {
    const bool is_end = text.starts_with("e@");
    if (is_end ? reader.end_timestamp.has_value() : start.has_value())
      return client_error(fmt::format("the {} is given twice", is_end ? "end" : "start"));
    if (is_end || text.starts_with("s@")) {
      const auto time = read_time_option(text.substr(2));
      if (!time) return time.error();
      if (is_end)
        reader.end_timestamp = *time;
      else
        start = OffsetChoice{OffsetChoice::Kind::timestamp, *time};
    } else {
      const auto choice = OffsetChoice::parse(text);
      if (!choice) return client_error(choice.error().message + (text == "json" ? "; -J prints JSON" : ""));
      start = *choice;
    }
  }
  if (!until_offset.empty()) {
    const auto end = OffsetChoice::parse(until_offset);
    if (!end || end->kind != OffsetChoice::Kind::offset) return client_error("--until-offset needs a number from 0");
    reader.end_offset = end->value;
  }
  // A group must not commit what it has not printed, and -o stops as in kcat.
  if (group.empty() && kcat_group.empty()) {
    if (!since.empty()) reader.skips_before = start->value;
    if (!until.empty()) reader.skips_from = std::exchange(reader.end_timestamp, std::nullopt);
  }
  reader.stops_at_end = exits_at_end || !until.empty() || !until_offset.empty();
  return start;
}

ClientResult<ConsumedTopics::Plan> ConsumeCommand::Options::make_plan(ClientProperties& properties) const {
  using Kind = OffsetChoice::Kind;
  if (!group.empty() && !kcat_group.empty()) return client_error("give either --group or -G");
  ConsumedTopics::Plan plan{.group = group + kcat_group};
  const auto start = read_range(plan.reader);
  if (!start) return start.error();
  const bool is_stored = *start && (*start)->kind == Kind::stored;
  // The file may be that of an application, whose offsets must not move unless the user asks for it.
  if (is_stored && plan.group.empty()) plan.group = properties.take("group.id").value_or("");
  if (is_stored && plan.group.empty()) return client_error("-o stored needs a --group");
  if (transfer.fixed_partition() && !plan.group.empty())
    return client_error("-p cannot be used with --group, which assigns the partitions");
  if (*start && !is_stored) {
    plan.start = **start;
    plan.overrides_committed = !kcat_group.empty();
  } else if (!plan.group.empty()) {
    const bool is_latest = properties.take_one_of("auto.offset.reset", {"latest", "largest", "end"}).has_value();
    const bool is_earliest =
        properties.take_one_of("auto.offset.reset", {"earliest", "smallest", "beginning"}).has_value();
    if (is_latest || (group.empty() && !is_earliest)) plan.start.kind = Kind::end;
  }
  plan.reader.reads_uncommitted =
      properties.take_one_of("isolation.level", {"read_committed", "read_uncommitted"}) == "read_uncommitted";
  return plan;
}

ClientResult<> ConsumeCommand::Options::consume() const {
  auto target = transfer.resolve();
  if (!target) return target.error();
  auto printer = RecordPrinter::create(print, *target);
  if (!printer) return printer.error();
  auto plan = make_plan(target->properties());
  if (!plan) return plan.error();
  target->print_warnings();
  ConsumedTopics topics(transfer, std::move(*plan));
  if (auto opened = topics.open(*target); !opened) return opened;
  stop_on_signals();
  // If the reader of a pipe ends, its signal waits until the group is left.  What may not have been read is not
  // committed.
  sigset_t broken_pipe;
  ::sigemptyset(&broken_pipe);
  ::sigaddset(&broken_pipe, SIGPIPE);
  ::pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
  std::uint64_t count = 0;
  auto done = read(topics, *printer, count);
  if (print.imitates_kafka) fmt::print(stderr, "Processed a total of {} messages\n", count);
  topics.leave();
  ::pthread_sigmask(SIG_UNBLOCK, &broken_pipe, nullptr);
  return done;
}

ClientResult<> ConsumeCommand::Options::read(ConsumedTopics& topics, RecordPrinter& printer,
                                             std::uint64_t& count) const {
  BufferedOutput output;
  Instant last_record = system_clock().now();
  std::optional<ClientError> failure;
  const bool reports_search = !transfer.is_quiet && (!print.filter.is_empty() || !since.empty() || !until.empty());
  SearchProgress progress;
  const auto show = [&](const RecordOrigin& origin, const wire::RecordView& record) {
    const auto printed = printer.print(origin, record, output.text());
    if (printed)
      count += *printed ? 1 : 0;
    else if (transfer.continues_after_errors)
      print_notice("muir consume", printed.error().message);
    else
      failure = printed.error();
    if (!output.text().empty()) progress.before_output();
    return count < transfer.count_max() && !failure && !is_interrupted &&
           (is_unbuffered ? output.flush() : output.flush_if_large()).has_value();
  };
  while (!is_interrupted) {
    const std::uint64_t before = count;
    const auto has_more = topics.poll(show);
    if (auto written = output.flush(); !written) return written;
    if (failure) return *failure;
    if (!has_more) return has_more.error();
    if (reports_search) progress.set(count, *has_more ? topics.offsets_left() : 0);
    if (reports_search && !*has_more) topics.warn_of_open_transactions();
    const Instant now = system_clock().now();
    if (count > before) last_record = now;
    if (!*has_more || (idle_ms > 0 && (now - last_record) / std::chrono::milliseconds{1} >= idle_ms)) break;
  }
  return topics.close();
}

}  // namespace muir::server
