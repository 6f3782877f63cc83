#include "server/cli/records/record_input.h"

#include <algorithm>
#include <cerrno>

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "server/cli/command_line/printable_text.h"
#include "server/cli/records/json_record.h"
#include "server/client/admin/time_argument.h"
#include "server/config/files/config_text.h"
#include "wire/base/clock.h"
#include "wire/base/owned_fd.h"
#include "wire/codec/utf8.h"

namespace muir::server {

ClientResult<> RecordInput::send(const std::vector<std::string>& files) {
  for (const std::string& file : files)
    if (::access(file.c_str(), R_OK) != 0) return client_system_error("cannot read " + file);
  for (const std::string& topic : options_.topics)
    if (const auto opened = topics_.open(topic); !opened) return opened.error();
  if (files.empty())
    if (auto read = read_all(STDIN_FILENO, true); !read) return read;
  for (const std::string& file : files) {
    const OwnedFd fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (fd.get() < 0) return client_system_error("cannot read " + file);
    source_ = file;
    line_number_ = 0;
    if (auto read = read_all(fd.get(), options_.splits_files || options_.is_json); !read) return read;
  }
  return topics_.flush();
}

// Sends the lines of each read() before it reads again, so that a record is written as soon as its line is typed.
ClientResult<> RecordInput::read_all(int fd, bool is_split) {
  const std::string& delimiter = options_.delimiter;
  std::string input;
  for (bool has_more = true; has_more && left_ > 0;) {
    const std::size_t searched = input.size() - std::min(input.size(), delimiter.size());
    const auto read = read_more(fd, input);
    if (!read) return read.error();
    has_more = *read;
    std::size_t begin = 0;
    for (std::size_t end = input.find(delimiter, searched); is_split && end != std::string::npos;
         end = input.find(delimiter, begin)) {
      if (auto added = add_text(std::string_view(input).substr(begin, end - begin), true); !added) return added;
      begin = end + delimiter.size();
    }
    input.erase(0, begin);
    if (input.size() > kRecordBytesMax)
      return client_error(fmt::format("a line of {} is longer than the largest possible record", source_));
    if (!has_more && !input.empty())  // The last line may have no delimiter.
      if (auto added = add_text(input, is_split); !added) return added;
    if (auto sent = topics_.send(); !sent) return sent;
    if (auto written = echo_.flush(); !written) return written;
  }
  return {};
}

ClientResult<bool> RecordInput::read_more(int fd, std::string& input) {
  pollfd readable{fd, POLLIN, 0};
  if (topics_.has_unsent() && ::poll(&readable, 1, static_cast<int>(RecordSender::kBackoff.count())) <= 0) return true;
  const ssize_t size = ::read(fd, chunk_.data(), chunk_.size());
  if (size < 0 && errno == EINTR) return true;
  if (size < 0) return client_system_error("cannot read " + source_);
  input.append(chunk_.data(), static_cast<std::size_t>(size));
  return size > 0;
}

ClientResult<> RecordInput::add_text(std::string_view text, bool is_split) {
  if (options_.imitates_kafka) return add_as_kafka(text);
  ++line_number_;
  const bool is_json = options_.is_json || !options_.value_schema.empty();
  if ((is_json ? trim(text) : text).empty() || left_ == 0) return {};  // Skips empty lines, as kcat does.
  --left_;
  if (options_.echoes) echo_.text().append(text).append(is_split ? options_.delimiter : "");
  return options_.is_json ? add_json(text) : add_line(text);
}

// Java also ends a line at a carriage return, and decodes it.  An empty line is a record.
ClientResult<> RecordInput::add_as_kafka(std::string_view text) {
  if (text.ends_with('\r')) text.remove_suffix(1);
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::size_t end = std::min(text.find('\r', begin), text.size());
    const std::string line = wire::replace_invalid_utf8(text.substr(begin, end - begin));
    ++line_number_;
    if (const auto& separator = options_.line.key_delimiter; separator && line.find(*separator) == std::string::npos)
      return reject_line("it has no key separator");
    if (auto added = add_line(line); !added) return added;
    begin = end + 1;
  }
  return {};
}

ClientResult<> RecordInput::add_line(std::string_view text) {
  wire::NewRecord record = options_.line.read(text);
  record.timestamp = system_clock().wall_ms();
  record.headers = options_.headers;
  return add(options_.topics, record, std::nullopt);
}

ClientResult<> RecordInput::add_json(std::string_view text) {
  const auto parsed = JsonRecord::parse(text);
  if (!parsed) return reject_line(parsed.error().message);
  if (options_.topics.empty() && parsed->topic.empty()) return reject_line(R"(it has no "topic", and -t is not given)");
  // Retention would delete such a record at once.
  if (const std::string error = error_about_seconds(parsed->timestamp.value_or(0)); !error.empty() && !parsed->is_copy)
    return reject_line(error);
  const auto view = [](const JsonRecord::Bytes& bytes) {
    return bytes ? wire::NullableBytes(as_bytes(*bytes)) : wire::NullableBytes();
  };
  std::vector<wire::RecordHeader> headers = options_.headers;
  for (const auto& [name, value] : parsed->headers) headers.push_back({name, view(value)});
  const wire::NewRecord record{parsed->timestamp.value_or(system_clock().wall_ms()),
                               view(parsed->key ? parsed->key : options_.line.key), view(parsed->value), headers};
  const auto partition = options_.uses_json_partition ? parsed->partition : std::nullopt;
  return options_.topics.empty() ? add({parsed->topic}, record, partition) : add(options_.topics, record, partition);
}

ClientResult<> RecordInput::add(const std::vector<std::string>& topics, const wire::NewRecord& record,
                                std::optional<std::int32_t> partition) {
  for (const std::string& topic : topics) {
    const auto sender = topics_.open(topic);
    if (!sender) return reject_line(sender.error().message);
    if (const auto checked = (*sender)->topic().check_partition(partition.value_or(0)); !checked)
      return reject_line(checked.error().message + "; -p -1 chooses partitions by the keys");
    wire::NewRecord encoded = record;
    std::string key, value;
    if (auto done = encode(topic, true, encoded.key, key); !done) return done;
    if (auto done = encode(topic, false, encoded.value, value); !done) return done;
    if (auto added = (*sender)->add(encoded, partition); !added) return added;
  }
  return {};
}

ClientResult<> RecordInput::encode(const std::string& topic, bool is_key, wire::NullableBytes& bytes,
                                   std::string& buffer) {
  const std::string& schema = is_key ? options_.key_schema : options_.value_schema;
  if (schema.empty() || !bytes) return {};
  const std::string part = is_key ? "key" : "value", subject = topic + '-' + part;
  if (!encoders_.contains(subject)) {
    auto opened = RecordEncoder::open(*options_.registry, schema, topic, part);
    if (!opened) return reject_line(opened.error().message);
    encoders_.emplace(subject, std::move(*opened));
  }
  std::string_view json = as_text(*bytes);
  if (json.starts_with("\xef\xbb\xbf")) json.remove_prefix(3);
  auto encoded = encoders_.at(subject).encode(json, is_key ? "" : options_.message);
  if (!encoded) return reject_line(fmt::format("the {} {}", part, encoded.error().message));
  bytes = as_bytes(buffer = std::move(*encoded));
  return {};
}

// Writes all earlier lines first, so that the user can continue with this one.
ClientError RecordInput::reject_line(const std::string& reason) {
  if (const auto flushed = topics_.flush(); !flushed) return flushed.error();
  return client_error(fmt::format("line {} of {}: {}", line_number_, source_, reason));
}

}  // namespace muir::server
