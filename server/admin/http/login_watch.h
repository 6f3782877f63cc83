#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <thread>

namespace muir::server {

// The login of one request, which can become invalid before the response is sent.  Used from every thread.
class WatchedLogin {
 public:
  // `is_valid` may block briefly.  It is called on another thread, also shortly after the request has ended.
  void depend_on(std::function<bool()> is_valid);

  // Calls `end` as soon as the login is found invalid, unless the result has been released.  `end` does not block.
  // The result must not outlive this object.
  [[nodiscard]] std::shared_ptr<const void> on_end(std::function<void()> end);

  void check();

 private:
  std::mutex mutex_;
  std::function<bool()> is_valid_;
  std::list<std::function<void()>> ends_;
  bool has_ended_ = false;
};

// Checks the logins of the requests that take long, on a thread that sleeps while there are none.
// Owner: the HttpServer.  Used from the threads of HTTP requests.
class LoginWatch {
 public:
  static constexpr std::chrono::milliseconds kInterval{500};
  // A request that changes its own user gets its response within this time.
  static constexpr std::chrono::seconds kUncheckedTime{2};

  LoginWatch() : thread_([this] { run(); }) {}
  ~LoginWatch();

  // The login is watched until the result is released.
  std::shared_ptr<WatchedLogin> begin();

 private:
  struct Entry {
    std::weak_ptr<WatchedLogin> login;
    std::chrono::steady_clock::time_point checked_from;
  };

  void run();

  std::mutex mutex_;
  std::condition_variable changed_;
  std::list<Entry> entries_;
  bool is_stopping_ = false;
  std::thread thread_;
};

}  // namespace muir::server
