#include "server/client/doctor/client_file.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/client/connection/quoted_value.h"
#include "server/config/files/config_text.h"
#include "server/config/files/repeated_keys.h"
#include "server/config/files/settings_file.h"
#include "wire/base/read_file.h"

namespace muir::server::doctor {
namespace {

// The keys that the rules read.  None of them has a secret.
constexpr std::string_view kNumberKeys[] = {"batch.size",
                                            "delivery.timeout.ms",
                                            "heartbeat.interval.ms",
                                            "linger.ms",
                                            "max.in.flight.requests.per.connection",
                                            "max.request.size",
                                            "request.timeout.ms",
                                            "retries",
                                            "session.timeout.ms",
                                            "transaction.timeout.ms"};
constexpr std::string_view kWordKeys[] = {"acks",
                                          "bootstrap.servers",
                                          "enable.idempotence",
                                          "group.protocol",
                                          "partition.assignment.strategy",
                                          "sasl.mechanism",
                                          "security.protocol",
                                          "ssl.endpoint.identification.algorithm"};
constexpr std::string_view kFreeTextKeys[] = {"client.rack", "transactional.id"};

bool is_examined(std::string_view key) {
  return std::ranges::count(kNumberKeys, key) + std::ranges::count(kWordKeys, key) +
             std::ranges::count(kFreeTextKeys, key) >
         0;
}

std::string meant_key(std::string_view given) {
  std::string key = to_lower(without_quotes(given).value_or(given));
  std::ranges::replace_if(key, [](char c) { return c == '_' || c == '-'; }, '.');
  for (const std::string_view prefix :
       {"spring.", "kafka.", "producer.", "consumer.", "properties.", "request.required."})
    if (key.starts_with(prefix)) key.erase(0, prefix.size());
  return key == "sasl.mechanisms" ? "sasl.mechanism" : key;
}

std::string_view meant_value(std::string_view key, std::string_view value) {
  if (std::ranges::count(kFreeTextKeys, key) == 0) {
    value = trim(value.substr(0, std::min(value.find_first_of("#;"), value.find(" //"))));
    if (value.ends_with(',') && key != "bootstrap.servers") value.remove_suffix(1);
  }
  return without_quotes(value).value_or(value);
}

bool has_valid_value(const Settings& settings, std::string_view key) {
  const std::string value = settings.text(key);
  if (key == "acks") return value == "all" || value == "-1" || value == "0" || value == "1";
  if (key == "enable.idempotence") return value == "true" || value == "false";
  if (key == "sasl.mechanism")  // RFC 4422
    return value.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string::npos;
  if (key == "group.protocol") return value == "classic" || value == "consumer" || value == "streams";
  if (key == "security.protocol")
    return value == "plaintext" || value == "ssl" || value == "sasl_plaintext" || value == "sasl_ssl";
  return std::ranges::count(kNumberKeys, key) == 0 || settings.number(key).has_value();
}

}  // namespace

ClientResult<Subject> read_client_subject(const std::string& file, std::vector<std::string>& warnings) {
  const FileText text = read_named_file(file);
  if (!text) return client_error(text.error().message);
  const auto given = read_settings_text(file, *text);
  if (!given) return client_error(file + ": " + given.error().message);
  warnings = given->warnings;
  for (const RepeatedKey& repeated : find_repeated_keys(*text))
    if (is_examined(meant_key(repeated.key))) warnings.push_back(file + ": " + repeated.to_string());
  Subject client{Subject::Kind::client, file};
  std::vector<std::string> misread, renamed;
  for (const auto& [name, written] : given->keys) {
    const std::string key = meant_key(name);
    const std::string_view value = trim(written);
    if (!is_examined(key)) {
      if (key == name && key.find('.') != std::string::npos && without_quotes(value))
        misread.push_back(key + " is in quotes");
      continue;
    }
    if (key != name) renamed.push_back(name);
    if (key != name && given->keys.contains(key)) continue;
    const std::string_view meant = meant_value(key, value);
    client.settings.values[key] = meant;
    // A file with other names has another syntax, in which quotes may be right.
    if ((key == name && meant != value) || !has_valid_value(client.settings, key))
      misread.push_back(fmt::format("{}={}", name, value));
  }
  client.problem = join(misread, ", ");
  if (!renamed.empty())
    warnings.push_back(fmt::format("{}: the Java clients have other names for {}", file, join(renamed, ", ")));
  if (client.settings.values.empty())
    warnings.push_back(file + " has none of the keys that are examined. Each line must have the form KEY=VALUE.");
  return client;
}

}  // namespace muir::server::doctor
