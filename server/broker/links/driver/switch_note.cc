#include "server/broker/links/driver/switch_note.h"

namespace muir::server {
namespace {

constexpr std::string_view kSwitchNote = "switch";
constexpr std::size_t kReasonBytesMax = 2'000;

// A reason can quote the source.  The result is short, and of ASCII.
std::string storable_reason(std::string_view reason) {
  std::string text(reason.substr(0, kReasonBytesMax));
  for (char& letter : text) {
    if (static_cast<unsigned char>(letter) > 0x7f) letter = '?';
  }
  return text;
}

}  // namespace

SwitchNote switch_note_of(const LinkRecord& link) { return note_of<SwitchNote>(link, kSwitchNote); }

LinkChange phase_change(const LinkRecord& link, LinkPhase phase, const SwitchNote& note) {
  LinkChange change = change_in_phase(link);
  change.phase = phase;
  change.notes[std::string(kSwitchNote)] = to_link_text(note);
  return change;
}

LinkChange cancellation_of(const LinkRecord& link, std::string_view reason) {
  SwitchNote note;
  note.cancellation = storable_reason(reason);
  return phase_change(link, LinkPhase::copying, note);
}

}  // namespace muir::server
