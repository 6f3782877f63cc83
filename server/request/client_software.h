#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "server/request/session.h"

namespace muir::server {

// Returns whether the name has only letters and digits, and dashes and dots between them (KIP-511).
inline bool is_software_name(std::string_view name) {
  const auto is_letter_or_digit = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  if (name.empty() || !is_letter_or_digit(name.front()) || !is_letter_or_digit(name.back())) return false;
  return std::ranges::all_of(name, [&](char c) { return is_letter_or_digit(c) || c == '-' || c == '.'; });
}

// Keeps what an ApiVersions request says about the client, if it is valid.  Versions 0 to 2 say nothing.
inline void note_software(Session& session, std::string_view name, std::string_view version) {
  if (!is_software_name(name) || !is_software_name(version)) return;
  session.client_software_name = name;
  session.client_software_version = version;
}

// Bindings report their own names, such as confluent-kafka-go or rust-rdkafka, and some name it only in their version.
inline bool uses_librdkafka(const Session& session) {
  return session.client_software_name.starts_with("confluent-kafka-") ||
         session.client_software_name.find("rdkafka") != std::string::npos ||
         session.client_software_version.find("rdkafka") != std::string::npos;
}

}  // namespace muir::server
