#pragma once

#include <chrono>
#include <map>
#include <string>

#include "server/runtime/metrics/histogram.h"
#include "wire/base/clock.h"

namespace muir::server {

// Finds what counters and histograms have gained recently, for Kafka's rates, averages and quantiles.  It remembers
// their values at two earlier scrapes.  The window is one to two times kWindowMin, or longer if scrapes are rarer.
// Owner: the collector of metrics; one scrape at a time.
class RecentValues {
 public:
  static constexpr std::chrono::seconds kWindowMin{30};

  // `start`: when all values were zero.
  explicit RecentValues(Instant start) : now_(start), older_{start, {}, {}}, newer_{start, {}, {}} {}

  // Begins a scrape, which passes the present value of each key.
  void begin(Instant now);

  // Returns the gain per second.  A value that is lower than before has restarted from zero.
  double rate(const std::string& key, double value);
  Histogram gain(const std::string& key, const Histogram& value);

 private:
  struct Values {
    Instant time;
    std::map<std::string, double> numbers;
    std::map<std::string, Histogram> histograms;
  };

  Instant now_;
  Values older_;
  Values newer_;
  bool is_remembering_ = false;  // This scrape fills newer_.
};

}  // namespace muir::server
