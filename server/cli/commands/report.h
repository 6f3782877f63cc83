#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

namespace muir::server {

// Returns a value as a table shows it: null and empty lists as "-", booleans as yes and no, lists with commas, objects
// as KEY=VALUE.
std::string cell_text(const boost::json::value& value);

// Returns a number of bytes with its unit: "512 B", "1.5 GiB".
std::string bytes_text(const boost::json::value& value);

// Returns the reason of a judgement.
std::string reason_text(const boost::json::value& status);

// Says how one key of an object is shown.  A figure is shown with its state, and "status" as the state of a judgement.
struct Column {
  std::string_view title;
  std::string_view key;
  std::string (*format)(const boost::json::value& value) = cell_text;
  bool (*is_alarming)(const boost::json::value& object) = nullptr;  // If it returns true, the cell is red.
};

// The result of an operation as text for people.  It escapes all control characters in what it is given.
class Report {
 public:
  explicit Report(bool has_colors) : has_colors_(has_colors) {}

  // Each of these adds a paragraph.
  void add_sentence(std::string_view sentence);
  void add_lines(std::string_view text);
  void add_fields(const boost::json::value& object, const std::vector<Column>& columns);  // A line for each column.
  void add_table(const boost::json::value& objects, const std::vector<Column>& columns);  // A line for each object.

  const std::string& text() const { return text_; }

 private:
  struct Cell {
    std::string text;
    std::string_view style;  // An escape sequence, or empty.
  };
  using Row = std::vector<Cell>;

  static Cell cell_of(const boost::json::value& object, const Column& column);
  void add_rows(const std::vector<Row>& rows);

  bool has_colors_;
  std::string text_;
};

}  // namespace muir::server
