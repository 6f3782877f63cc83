#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "server/broker/links/context/adoption.h"
#include "server/metadata/calls/link_json.h"
#include "server/metadata/links/link_change.h"
#include "server/metadata/links/link_messages.h"

namespace muir::server {

// The steps after the commit, in their order.
enum class PromotionStep : std::uint8_t { seal, raise, groups, transactions, release, markers, turn };
BOOST_DESCRIBE_ENUM(PromotionStep, seal, raise, groups, transactions, release, markers, turn)

// The progress of a link's last switch or failover.  It is part of the LinkRecord, so any broker can continue.
struct SwitchNote {
  SwitchOptions options;
  std::string cancellation;
  PromotionStep step = PromotionStep::seal;
  bool is_failover = false;
  std::uint64_t drained_offsets = 0;     // The sum of the copies' ends when they were found complete.
  std::int64_t source_producer_id = -1;  // A recent one.
  std::int64_t held_since_ms = -1;
  std::int64_t pause_ms = -1;
  bool closes_source = false;
  std::optional<std::set<std::string>> used_ids;  // The transactional ids that the proxies have seen, if they know all.
};
BOOST_DESCRIBE_STRUCT(SwitchNote, (),
                      (options, cancellation, step, is_failover, drained_offsets, source_producer_id, held_since_ms,
                       pause_ms, closes_source, used_ids))

// The failures of the link's last pass.  They are a note, so that the report of a failover has them.
struct LinkGaps {
  static constexpr const char* kNote = "gaps";

  std::vector<std::string> problems;
  std::int64_t since_ms = -1;
};
BOOST_DESCRIBE_STRUCT(LinkGaps, (), (problems, since_ms))

template <class T>
std::string to_link_text(const T& value) {
  return boost::json::serialize(to_link_json(value));
}

template <class T>
LinkResult<T> from_link_text(std::string_view text) {
  Error error;
  boost::json::parse_options options;
  options.allow_invalid_utf8 = true;  // Names come from the source.
  const boost::json::value json = boost::json::parse(text, error, {}, options);
  if (error) return LinkError{"A stored document of the link is missing or damaged.", true};
  return from_link_json<T>(json);
}

// Returns the default if the note is missing.
template <class T>
T note_of(const LinkRecord& link, std::string_view key) {
  const auto found = link.notes.find(key);
  const auto note = from_link_text<T>(found == link.notes.end() ? "{}" : found->second);
  return note ? *note : T();
}

SwitchNote switch_note_of(const LinkRecord& link);

// Returns the change that begins another phase.
LinkChange phase_change(const LinkRecord& link, LinkPhase phase, const SwitchNote& note);

// Returns the change that ends a switch before its commit.
LinkChange cancellation_of(const LinkRecord& link, std::string_view reason);

inline bool is_cancellable_in(LinkPhase phase) { return phase == LinkPhase::watching || phase == LinkPhase::holding; }

}  // namespace muir::server
