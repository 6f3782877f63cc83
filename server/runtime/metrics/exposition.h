#pragma once

#include <deque>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace muir::server {

// The labels of one series, as they are written.  Values may be any text; names must be valid.
class Labels {
 public:
  Labels() = default;
  Labels(std::initializer_list<std::pair<std::string_view, std::string_view>> labels);

  Labels with(std::string_view name, std::string_view value) const;
  const std::string& text() const { return text_; }
  auto operator<=>(const Labels&) const = default;

 private:
  void add(std::string_view name, std::string_view value);

  std::string text_;
};

// Writes metrics in the text format of Prometheus.  Owner: one scrape.
class Exposition {
 public:
  using Sink = std::function<void(std::string_view)>;

  // The series of one name.  The reference stays valid as long as the Exposition.
  class Family {
   public:
    template <class Number>
    void add(const Labels& labels, Number value, std::string_view suffix = {}) {
      write(labels, static_cast<double>(value), suffix);
    }

   private:
    friend class Exposition;
    void write(const Labels& labels, double value, std::string_view suffix);

    std::string name_;
    std::string text_;
    bool is_wanted_ = false;
    std::function<void(Family&)> fill_;  // Adds the series of a large gauge.
    const Sink* sink_ = nullptr;         // Takes the text in pieces while `fill_` runs.
  };

  // Only names that begin with one of `prefixes` are written, or all if there are none.
  explicit Exposition(std::vector<std::string> prefixes = {}) : prefixes_(std::move(prefixes)) {}

  // Returns whether any name that begins with `prefix` would be written.
  bool wants(std::string_view prefix) const;

  // Each name is declared once.  `help` is one line without a backslash.
  Family& family(std::string_view name, std::string_view type, std::string_view help);
  Family& gauge(std::string_view name, std::string_view help) { return family(name, "gauge", help); }
  Family& counter(std::string_view name, std::string_view help) { return family(name, "counter", help); }

  // The same for a name with one series without labels.
  template <class Number>
  void gauge(std::string_view name, std::string_view help, Number value) {
    gauge(name, help).add({}, value);
  }
  template <class Number>
  void counter(std::string_view name, std::string_view help, Number value) {
    counter(name, help).add({}, value);
  }

  // Declares a gauge whose text may be too large for memory.  `fill` adds its series in each call of write_to().
  void large_gauge(std::string_view name, std::string_view help, std::function<void(Family&)> fill);
  // Adds the series of the large gauges now.
  void fill_large_gauges();

  // Passes the whole text to `sink`, in pieces.
  void write_to(const Sink& sink) const;
  std::string text() const;

 private:
  const std::vector<std::string> prefixes_;
  std::deque<Family> families_;
};

}  // namespace muir::server
