#include "server/tenancy/tenant/error_message.h"

#include <algorithm>

#include <fmt/format.h>

#include "wire/base/ids.h"

namespace muir::server {
namespace {

constexpr std::size_t kTopicNameBytesMax = 249;
constexpr std::string_view kDigits = "0123456789";
constexpr std::size_t kIdTextBytes = 22;
constexpr std::string_view kLastLettersOfIds = "AQgw";  // The last letter of 16 bytes in base64 has only two bits.

// Smaller numbers are too often counts or partitions.  They count as node ids only after the word "broker" or "node".
constexpr std::int32_t kUnmistakableNodeIdMin = 100'000;

std::string replace_all(std::string_view text, std::string_view from, std::string_view to) {
  std::string result;
  for (std::size_t at = text.find(from); at != std::string_view::npos; at = text.find(from)) {
    result.append(text.substr(0, at)).append(to);
    text.remove_prefix(at + from.size());
  }
  return result.append(text);
}

bool ends_with_word_for_node(std::string_view text) {
  return text.ends_with("roker ") || text.ends_with("node ") || text.ends_with("Node ") || text.ends_with("roker id ");
}

std::string with_node_numbers(const TranslationState& state, std::string_view text) {
  std::string result;
  for (std::size_t begin = text.find_first_of(kDigits); begin != std::string_view::npos;
       begin = text.find_first_of(kDigits)) {
    const std::string_view digits = text.substr(begin, text.find_first_not_of(kDigits, begin) - begin);
    result.append(text.substr(0, begin));
    text.remove_prefix(begin + digits.size());
    const auto id = parse_node_id(digits);
    std::optional<std::int32_t> number;
    if (id && ends_with_word_for_node(result)) {
      number = number_of(state, *id).value_or(kNoNode.value);  // A controller has no number.
    } else if (id && *id >= kUnmistakableNodeIdMin) {
      number = number_of(state, *id);
    }
    result.append(number ? std::to_string(*number) : std::string(digits));
  }
  return result.append(text);
}

// Translates only the ids that the request or the response has in a field.  Otherwise a client could put the stored id
// of a foreign topic into a name, and read from the message which id reaches that topic.
void replace_topic_ids(TranslationState& state, std::string& text) {
  if (state.topic_ids.empty() && state.last_topic_id.is_zero()) return;
  for (std::size_t at = 0; at + kIdTextBytes <= text.size(); ++at) {
    if (kLastLettersOfIds.find(text[at + kIdTextBytes - 1]) == std::string_view::npos) continue;
    const auto id = Uuid::parse(std::string_view(text).substr(at, kIdTextBytes));
    if (!id || (*id != state.last_topic_id && !std::ranges::binary_search(state.topic_ids, *id))) continue;
    text.replace(at, kIdTextBytes, state.session.topic_ids().to_client(*id).to_string());
    at += kIdTextBytes - 1;
  }
}

// Messages about storage name files and directories of the broker.
std::string without_paths(std::string_view text) {
  std::string result;
  for (std::size_t at = text.find(" /"); at != std::string_view::npos; at = text.find(" /")) {
    const std::string_view before = text.substr(0, at);
    const bool is_path = before.ends_with("dir") || before.ends_with("directory") || before.ends_with("file");
    result.append(before).append(is_path ? " /data" : " /");
    text.remove_prefix(is_path ? std::min(text.find(' ', at + 1), text.size()) : at + 2);
  }
  return result.append(text);
}

}  // namespace

std::string to_client_message(TranslationState& state, std::string_view message) {
  // Kafka prints the whole request into some messages, with the addresses of its connection and its principal.
  if (message.find("connectionId=") != std::string_view::npos) return "The request is not authorized.";
  std::string text = without_paths(message);
  for (const auto& [stored, original] : state.patterns) text = replace_all(text, stored, original);
  replace_topic_ids(state, text);
  const std::string& prefix = state.tenant().prefix();
  text = replace_all(text, fmt::format("allowed length {}", kTopicNameBytesMax),
                     fmt::format("allowed length {}", kTopicNameBytesMax - prefix.size()));
  return with_node_numbers(state, replace_all(text, prefix, ""));
}

}  // namespace muir::server
