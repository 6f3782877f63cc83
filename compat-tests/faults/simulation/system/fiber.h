#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

namespace muir::simulation {

// A stack, and a copy of the program's thread_local variables.  All fibers run on the one real thread.
class Fiber {
 public:
  explicit Fiber(std::function<void()> body);
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;
  // Runs no destructor of the objects on the stack, like the end of a process.  Call it from outside of this fiber.
  ~Fiber();

  // Runs the body until it suspends.  The body must not return.
  void resume();
  void suspend();

 private:
  struct Contexts;

  void load_thread_locals();

  std::function<void()> body_;
  std::byte* stack_;
  std::unique_ptr<Contexts> contexts_;
  std::vector<std::byte> thread_locals_;
};

}  // namespace muir::simulation
