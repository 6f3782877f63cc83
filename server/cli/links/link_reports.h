#pragma once

#include <string>

#include "server/cli/commands/report.h"
#include "server/metadata/links/link_messages.h"

// The results of `muir link` for people.  Each `result` is the JSON form of a message of link_messages.h.
namespace muir::server::link_reports {

// Returns one line with the lag, the transfer rate and the remaining time.
std::string progress_text(const LinkStatus& status);

// Returns the lag as far as it is known, without a full stop.
std::string lag_sentence(const LinkStatus& status);

bool has_error(const boost::json::value& findings);

void show_check(const boost::json::value& result, Report& report);
void show_creation(const boost::json::value& result, Report& report);
void show_status(const boost::json::value& result, Report& report);  // One link, or a list.
void show_phase(const boost::json::value& result, Report& report);
void show_switch(const boost::json::value& result, Report& report);
void show_promotion(const boost::json::value& result, Report& report);
void show_drill(const boost::json::value& result, Report& report);
void show_reopening(const boost::json::value& result, Report& report);
void show_reversal(const boost::json::value& result, Report& report);  // It also has "is_dry_run".
void show_deletion(const boost::json::value& result, Report& report);  // {"name"}

}  // namespace muir::server::link_reports
