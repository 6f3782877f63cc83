#include "compat-tests/faults/simulation/system/process.h"

#include <algorithm>

#include "compat-tests/faults/simulation/system/heap.h"
#include "wire/base/process_singleton.h"

// Linked instead of wire/base/process_singleton.cc.
void* muir::detail::singleton_of_process(SingletonSlot& slot, void* (*create)()) {
  void*& object = simulation::this_process().singletons[&slot];
  if (object == nullptr) object = create();
  return object;
}

namespace muir::simulation {

Outcome DescriptorTable::add(std::shared_ptr<OpenFile> file) {
  if (is_full()) return -EMFILE;
  auto slot = std::ranges::find(files_, nullptr);
  if (slot == files_.end()) slot = files_.emplace(files_.end());
  *slot = std::move(file);
  ++count_;
  return slot - files_.begin() + kFirst;
}

Outcome DescriptorTable::close(int descriptor) {
  if (!find(descriptor)) return -EBADF;
  std::exchange(files_[static_cast<std::size_t>(descriptor - kFirst)], nullptr)->close();
  --count_;
  return 0;
}

void DescriptorTable::close_all() {
  for (int descriptor = kFirst; count_ > 0; ++descriptor) close(descriptor);
}

Process& Process::start(Machine& machine, std::string name, std::function<int()> main) {
  Process& process = *new Process(machine, std::move(name));
  process.start_thread([&process, main = std::move(main)] { process.exit(main()); });
  return process;
}

void Process::exit(int status) {
  if (status_) return;
  const HeapAccount none(nullptr);
  status_ = status;
  for (Thread& thread : threads_) thread.kill();
  descriptors.close_all();
  changes_.wake_all();
  if (current_thread != nullptr && &this_process() == this) current_thread->block(kNever);
}

void Process::terminate() {
  if (!is_sigterm_blocked_) return exit(kTerminated);
  is_sigterm_pending_ = has_received_sigterm_ = true;
  changes_.wake_all();
}

bool Process::wait_for_sigterm(Time deadline) {
  while (!is_sigterm_pending_ && now() < deadline) changes_.wait(deadline);
  return std::exchange(is_sigterm_pending_, false);
}

void Process::unpause() {
  if (--pauses_ > 0) return;
  for (const auto& [thread, wait] : std::exchange(deferred_, {}))
    scheduler().resume_at(now() + scheduler().draw_wake_delay(), *thread, wait);
}

std::optional<int> Process::wait_for_exit(Time deadline) {
  while (!status_ && now() < deadline) changes_.wait(deadline);
  return status_;
}

}  // namespace muir::simulation
