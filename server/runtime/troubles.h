#pragma once

#include <chrono>
#include <cstdint>
#include <list>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/runtime/trouble_kinds.h"
#include "wire/base/clock.h"

namespace muir::server {

// DescribeConfigs of a broker with only this key returns an entry for each trouble.  Its synonyms are the fields.
inline constexpr std::string_view kTroublesKey = "@troubles";

// A job that fails or makes no progress.
struct Trouble {
  const TroubleKind* kind = nullptr;
  std::string subject;  // The name of the affected partition, tenant or file.
  std::string message;  // The last error.
  std::chrono::seconds age{};
};

// The one list of what is wrong with the background jobs of a process: docs/operate/troubles.md.  Any thread may use
// it.
class Troubles {
 public:
  static constexpr std::size_t kSubjectsMax = 100;  // For each job.  Further ones appear when these have ended.
  static constexpr std::size_t kMessageBytesMax = 1000;
  static constexpr std::chrono::seconds kHangTime{30};

  class Attempt;

  explicit Troubles(const Clock& clock = system_clock()) : clock_(clock) {}

  // Begins or continues a trouble.  An empty `message` keeps the last one.
  void report(Job job, std::string_view subject, std::string_view message);
  // Ends it, because the job has succeeded or is no longer needed.
  void clear(Job job, std::string_view subject);
  // Reports an error, or clears the trouble if `error` is empty.
  void set(Job job, std::string_view subject, std::string_view error) {
    error.empty() ? clear(job, subject) : report(job, subject, error);
  }

  std::vector<Trouble> list();

 private:
  struct Failure {
    Instant first;
    Instant last;
    std::string message;
  };
  using Failures = std::map<std::string, Failure, std::less<>>;  // By subject.

  Failures& current_failures(Job job, Instant now);

  const Clock& clock_;
  std::mutex mutex_;
  std::map<Job, Failures> failures_;
  std::list<const Attempt*> attempts_;
};

// Returns the list of this process.
Troubles& troubles();

// A call without a time limit of its own.  It is a trouble from kHangTime after its start until its end.
class Troubles::Attempt {
 public:
  Attempt(Job job, std::string subject, Troubles& list = troubles());
  Attempt(const Attempt&) = delete;
  ~Attempt();

 private:
  friend class Troubles;

  Troubles& list_;
  const Job job_;
  const std::string subject_;
  const Instant began_;
  std::list<const Attempt*>::iterator place_;
};

}  // namespace muir::server
