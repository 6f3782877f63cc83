#include "server/cli/commands/report.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/cli/commands/terminal.h"
#include "server/client/status/figure.h"

namespace muir::server {
namespace {

namespace json = boost::json;

constexpr std::string_view kBold = "\x1b[1m";
constexpr std::string_view kRed = "\x1b[31m";
constexpr std::string_view kPlain = "\x1b[0m";
constexpr std::size_t kGapColumns = 2;
constexpr std::size_t kAlignedColumnsMax = 120;  // A longer cell shifts the rest of its own row only.

// Returns the columns that `text` takes on a terminal.  fmt pads by that width, which is at most the size in bytes.
std::size_t width_of(const std::string& text) {
  const std::size_t padding = fmt::formatted_size("{:<{}}", text, text.size()) - text.size();
  return text.size() - padding;
}

}  // namespace

std::string cell_text(const json::value& value) {
  if (value.is_string()) return std::string(value.get_string());
  if (value.is_bool()) return value.get_bool() ? "yes" : "no";
  if (value.is_int64()) return std::to_string(value.get_int64());
  if (value.is_double()) return fmt::format("{}", value.get_double());
  std::vector<std::string> parts;
  if (value.is_array())
    for (const json::value& element : value.get_array()) parts.push_back(cell_text(element));
  if (value.is_object())
    for (const auto& entry : value.get_object())
      parts.push_back(std::string(entry.key()) + "=" + cell_text(entry.value()));
  return parts.empty() ? "-" : fmt::to_string(fmt::join(parts, value.is_array() ? "," : " "));
}

std::string bytes_text(const json::value& value) {
  constexpr std::array<std::string_view, 7> kUnits{"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
  if (!value.is_int64()) return cell_text(value);
  auto size = static_cast<double>(value.get_int64());
  std::size_t unit = 0;
  for (; size >= 1024; ++unit) size /= 1024;
  return fmt::format("{:.{}f} {}", size, unit == 0 ? 0 : 1, kUnits[unit]);
}

std::string reason_text(const json::value& status) {
  return status.at("reason") == "" ? "-" : cell_text(status.at("reason"));
}

Report::Cell Report::cell_of(const json::value& object, const Column& column) {
  using State = operations::Figure::State;
  const json::value& value = object.at(column.key);
  if (column.key == "status" && column.format == cell_text) {
    const bool is_fault = value.at("level") == "error" || value.at("level") == "warning";
    return {escape_controls(value.at("state").as_string()), is_fault ? kRed : ""};
  }
  const State state = operations::state_of_figure(object.as_object(), column.key);
  std::string text = state == State::unknown ? "unknown" : column.format(value);
  if (state == State::at_least) text = "at least " + text;
  if (state == State::old) text += " (outdated)";
  const bool is_alarming = column.is_alarming != nullptr && column.is_alarming(object);
  return {escape_controls(text), is_alarming ? kRed : ""};
}

void Report::add_sentence(std::string_view sentence) { add_rows({Row{Cell{escape_controls(sentence)}}}); }

void Report::add_lines(std::string_view text) {
  for (std::size_t end = 0; !text.empty(); text.remove_prefix(std::min(end + 1, text.size()))) {
    end = std::min(text.find_first_of("\n\r\t"), text.size());
    text_ += escape_controls(text.substr(0, end));
    if (end == text.size() || text[end] != '\r') text_ += end == text.size() ? '\n' : text[end];
  }
}

void Report::add_fields(const json::value& object, const std::vector<Column>& columns) {
  std::vector<Row> rows;
  rows.reserve(columns.size());
  for (const Column& column : columns)
    rows.push_back({{std::string(column.title) + ":", kBold}, cell_of(object, column)});
  add_rows(rows);
}

void Report::add_table(const json::value& objects, const std::vector<Column>& columns) {
  std::vector<Row> rows(1);
  for (const Column& column : columns) rows[0].push_back({std::string(column.title), kBold});
  for (const json::value& object : objects.as_array()) {
    Row& row = rows.emplace_back();
    for (const Column& column : columns) row.push_back(cell_of(object, column));
  }
  add_rows(rows);
}

void Report::add_rows(const std::vector<Row>& rows) {
  std::vector<std::size_t> widths(rows.front().size());
  for (const Row& row : rows)
    for (std::size_t i = 0; i < row.size(); ++i)
      if (const std::size_t width = width_of(row[i].text); width <= kAlignedColumnsMax)
        widths[i] = std::max(widths[i], width);
  if (!text_.empty()) text_ += '\n';
  for (const Row& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      const Cell& cell = row[i];
      text_ += has_colors_ && !cell.style.empty() ? fmt::format("{}{}{}", cell.style, cell.text, kPlain) : cell.text;
      if (i + 1 < row.size()) text_.append(widths[i] - std::min(widths[i], width_of(cell.text)) + kGapColumns, ' ');
    }
    text_ += '\n';
  }
}

}  // namespace muir::server
