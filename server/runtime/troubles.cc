#include "server/runtime/troubles.h"

#include <algorithm>
#include <utility>

#include "wire/base/process_singleton.h"

namespace muir::server {

Troubles& troubles() { return process_singleton<Troubles>(); }

Troubles::Failures& Troubles::current_failures(Job job, Instant now) {
  const auto lifetime = kind_of_trouble(job).lifetime;
  Failures& failures = failures_[job];
  if (lifetime.count() > 0) std::erase_if(failures, [&](const auto& one) { return one.second.last + lifetime <= now; });
  return failures;
}

void Troubles::report(Job job, std::string_view subject, std::string_view message) {
  const Instant now = clock_.now();
  const std::lock_guard lock(mutex_);
  Failures& failures = current_failures(job, now);
  if (kSubjectsMax <= failures.size() && !failures.contains(subject)) return;
  Failure& failure = failures.try_emplace(std::string(subject), Failure{now, now, {}}).first->second;
  failure.last = now;
  if (!message.empty()) failure.message = message.substr(0, kMessageBytesMax);
}

void Troubles::clear(Job job, std::string_view subject) {
  const std::lock_guard lock(mutex_);
  Failures& failures = failures_[job];
  if (const auto found = failures.find(subject); found != failures.end()) failures.erase(found);
}

std::vector<Trouble> Troubles::list() {
  const Instant now = clock_.now();
  const std::lock_guard lock(mutex_);
  std::vector<Trouble> all;
  for (const TroubleKind& kind : trouble_kinds()) {
    Failures shown = current_failures(kind.job, now);
    std::erase_if(shown, [&](const auto& one) {
      return (kind.lifetime.count() > 0 ? one.second.last : now) < one.second.first + kind.delay;
    });
    for (const Attempt* const attempt : attempts_) {
      const Instant since = attempt->began_;
      if (attempt->job_ == kind.job && since + kHangTime <= now && shown.size() < kSubjectsMax)
        shown.try_emplace(attempt->subject_, Failure{since, now, "the operation makes no progress"});
    }
    for (auto& [subject, failure] : shown)
      all.push_back(
          {&kind, subject, std::move(failure.message), std::chrono::floor<std::chrono::seconds>(now - failure.first)});
  }
  return all;
}

Troubles::Attempt::Attempt(Job job, std::string subject, Troubles& list)
    : list_(list), job_(job), subject_(std::move(subject)), began_(list.clock_.now()) {
  const std::lock_guard lock(list_.mutex_);
  place_ = list_.attempts_.insert(list_.attempts_.end(), this);
}

Troubles::Attempt::~Attempt() {
  const std::lock_guard lock(list_.mutex_);
  list_.attempts_.erase(place_);
}

}  // namespace muir::server
