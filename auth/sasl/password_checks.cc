#include "auth/sasl/password_checks.h"

#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include <pthread.h>

#include "auth/sasl/digest.h"

namespace muir::auth {

struct PasswordChecks::Job {
  explicit Job(UserPassword given) : login(std::move(given)) {}
  ~Job() { wipe(login.password); }

  UserPassword login;
  std::optional<PasswordVerdict> verdict;  // Guarded by the mutex of the queue.
};

struct PasswordChecks::Queue {
  Queue(Verify function, Limits given) : verify(std::move(function)), limits(given) {}

  const Verify verify;
  const Limits limits;
  std::mutex mutex;  // Never held during a check.
  std::deque<std::shared_ptr<Job>> waiting;
  std::size_t threads = 0;
};

PasswordChecks::PasswordChecks(Verify verify, Limits limits)
    : queue_(std::make_shared<Queue>(std::move(verify), limits)) {}

void PasswordChecks::work(const std::shared_ptr<Queue>& queue) {
  ::pthread_setname_np(::pthread_self(), "verifier");
  std::unique_lock lock(queue->mutex);
  while (!queue->waiting.empty()) {
    const std::shared_ptr<Job> job = std::move(queue->waiting.front());
    queue->waiting.pop_front();
    lock.unlock();
    PasswordVerdict verdict = queue->verify(job->login);
    lock.lock();
    job->verdict = std::move(verdict);
  }
  --queue->threads;
}

PasswordChecks::Check::Check(PasswordChecks& checks, UserPassword login)
    : queue_(checks.queue_), job_(std::make_shared<Job>(std::move(login))) {
  const std::lock_guard lock(queue_->mutex);
  if (queue_->waiting.size() >= queue_->limits.waiting_max) {
    job_->verdict = {PasswordVerdict::Kind::unavailable, "too many logins wait for the verifier"};
    return;
  }
  queue_->waiting.push_back(job_);
  if (queue_->threads >= queue_->limits.threads_max) return;
  try {
    std::thread(work, queue_).detach();
    ++queue_->threads;
  } catch (const std::system_error& error) {
    if (queue_->threads == 0)
      job_->verdict = {PasswordVerdict::Kind::unavailable, std::string("cannot start a thread: ") + error.what()};
  }
}

PasswordChecks::Check::~Check() {
  const std::lock_guard lock(queue_->mutex);
  std::erase(queue_->waiting, job_);
}

std::optional<PasswordVerdict> PasswordChecks::Check::verdict() const {
  const std::lock_guard lock(queue_->mutex);
  return job_->verdict;
}

}  // namespace muir::auth
