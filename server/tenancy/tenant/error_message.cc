#include "server/tenancy/tenant/error_message.h"

#include <algorithm>

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>
#include <re2/re2.h>

#include "server/metadata/image/topic_rules.h"
#include "server/tenancy/tenant/name_pattern.h"
#include "wire/base/ids.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

constexpr std::string_view kDigits = "0123456789";
constexpr std::size_t kIdTextBytes = 22;
constexpr std::string_view kLastLettersOfIds = "AQgw";  // The last letter of 16 bytes in base64 has only two bits.

// Smaller numbers are too often counts or partitions.  They count as node ids only after the word "broker" or "node".
constexpr std::int32_t kUnmistakableNodeIdMin = 100'000;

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
    const auto id = parse_java_integer<std::int32_t>(digits);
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

// The names that a client has sent are in quotes or have its prefix, so these patterns do not match them.
void remove_names_of_operator(std::string& text) {
  struct Replacement {
    Replacement(const char* from, const char* to) : pattern(from, re2::RE2::Latin1), shown(to) {}
    re2::RE2 pattern;
    const char* shown;
  };
  static const Replacement kReplaced[] = {
      // Java prints a node as `host:9092 (id: 1 rack: a)`, and an address as `host/192.0.2.1:9092`.
      {R"([^\s(]+:\d+ \(id: (-?\d+) rack: [^)]*\))", R"(node \1)"},
      {R"((^|[ (=])(?:\w+://)?(?:[a-zA-Z0-9.-]*/)?(?:[a-zA-Z0-9.-]+|\[[0-9a-fA-F:]+\]):\d{4,5}\b)", R"(\1a broker)"},
      {R"(((?:dir|directory|file) )\.{0,2}/\S*)", R"(\1/data)"},
      {R"((^|[ (=])\.{0,2}/[\w.-]+/[^\s,)]*)", R"(\1/data)"},
      {R"((^|[ (=\[])__(?:consumer_offsets|transaction_state|share_group_state|cluster_metadata|muir_tenants)(?:-\d+)?)",
       R"(\1an internal topic)"},
      {R"( Registered assignors are: \[[^\]]*\.[^\]]*\]\.?)", ""},
  };
  for (const auto& [pattern, replacement] : kReplaced) re2::RE2::GlobalReplace(&text, pattern, replacement);
}

// The operator's `acme._x` collides with the tenant's `acme__x`, because Kafka equates dots and underscores.
void remove_foreign_collisions(const Tenant& tenant, std::string& text) {
  constexpr std::string_view kCollides = "collides with existing topic";
  static const re2::RE2 kNames(R"(s?: ([\w.-]+)((?:, [\w.-]+)*))", re2::RE2::Latin1);
  if (text.find(kCollides) == std::string::npos) return;
  std::string result;
  std::string_view rest = text;
  for (std::size_t at = rest.find(kCollides); at != std::string_view::npos; at = rest.find(kCollides)) {
    result.append(rest.substr(0, at));
    rest.remove_prefix(at + kCollides.size());
    re2::StringPiece after(rest.data(), rest.size());
    std::string first, others;
    const bool is_foreign =
        re2::RE2::Consume(&after, kNames, &first, &others) && !(tenant.owns(first) && others.empty());
    result.append(is_foreign ? "collides with a reserved name" : kCollides);
    if (is_foreign) rest.remove_prefix(rest.size() - after.size());
  }
  text = result.append(rest);
}

}  // namespace

std::string to_client_message(TranslationState& state, std::string_view message) {
  // Kafka prints the whole request into some messages, with the addresses of its connection and its principal.
  if (message.find("connectionId=") != std::string_view::npos) return "The request is not authorized.";
  std::string text(message);
  remove_names_of_operator(text);
  remove_foreign_collisions(state.tenant(), text);
  for (const auto& [stored, original] : state.patterns) {
    if (stored.ends_with(kPatternTooCostly)) boost::replace_all(text, "missing closing )", kPatternTooCostly);
    boost::replace_all(text, stored, original);
  }
  replace_topic_ids(state, text);
  const std::string& prefix = state.tenant().prefix();
  boost::replace_all(text, fmt::format("allowed length {}", kTopicNameBytesMax),
                     fmt::format("allowed length {}", kTopicNameBytesMax - prefix.size()));
  boost::replace_all(text, prefix, "");
  return with_node_numbers(state, text);
}

}  // namespace muir::server
