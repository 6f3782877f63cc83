#include "compat-tests/faults/simulation/system/open_file.h"

#include <algorithm>

#include "wire/base/check.h"

namespace muir::simulation {

void OpenFile::close() {
  if (const auto epoll = epoll_.lock()) epoll->remove(*this);
}

void OpenFile::announce() {
  pollers_.wake_all();
  if (const auto epoll = epoll_.lock()) epoll->mark_ready(*this);
}

Outcome Epoll::add(OpenFile& file, const epoll_event& interest) {
  CHECK((interest.events & EPOLLET) != 0);
  if (!file.epoll_.expired()) return -EEXIST;
  file.epoll_ = weak_from_this();
  file.interest_ = interest;
  mark_ready(file);
  return 0;
}

void Epoll::remove(OpenFile& file) {
  file.epoll_.reset();
  std::erase(ready_, &file);
}

void Epoll::mark_ready(OpenFile& file) {
  if (std::ranges::find(ready_, &file) == ready_.end()) ready_.push_back(&file);
  pollers().wake_all();
}

Outcome Epoll::wait(std::span<epoll_event> into, Time deadline) {
  std::size_t count = 0;
  do {
    pollers().wait(ready_.empty() ? deadline : now());  // Each turn of an event loop takes some time.
    auto next = ready_.begin();
    for (; next != ready_.end() && count < into.size(); ++next) {
      epoll_event event = (*next)->interest_;
      event.events = (event.events | EPOLLERR | EPOLLHUP) & (*next)->events();
      if (event.events != 0) into[count++] = event;
    }
    ready_.erase(ready_.begin(), next);
  } while (count == 0 && now() < deadline);
  return static_cast<Outcome>(count);
}

Outcome EventFile::write(std::string_view bytes) {
  was_written_ = true;
  announce();
  return std::ssize(bytes);
}

}  // namespace muir::simulation
