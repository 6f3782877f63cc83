#include "server/tenant/error_message.h"

#include <algorithm>

#include <fmt/format.h>

namespace muir::server {
namespace {

constexpr std::size_t kTopicNameBytesMax = 249;
constexpr std::string_view kDigits = "0123456789";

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
    const bool is_node = id && (*id >= kUnmistakableNodeIdMin || ends_with_word_for_node(result));
    const auto number = is_node ? number_of(state, *id) : std::nullopt;
    result.append(number ? std::to_string(*number) : std::string(digits));
  }
  return result.append(text);
}

}  // namespace

std::string to_client_message(TranslationState& state, std::string_view message) {
  // Kafka prints the whole request into some messages, with the addresses of its connection and its principal.
  if (message.find("connectionId=") != std::string_view::npos) return "The request is not authorized.";
  std::string text(message);
  for (const auto& [stored, original] : state.patterns) text = replace_all(text, stored, original);
  for (const Uuid& id : state.topic_ids)
    text = replace_all(text, id.to_string(), state.session.topic_ids().to_client(id).to_string());
  const std::string& prefix = state.tenant().prefix();
  text = replace_all(text, fmt::format("allowed length {}", kTopicNameBytesMax),
                     fmt::format("allowed length {}", kTopicNameBytesMax - prefix.size()));
  return with_node_numbers(state, replace_all(text, prefix, ""));
}

}  // namespace muir::server
