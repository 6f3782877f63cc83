#pragma once

#include <functional>
#include <string_view>

#include <signal.h>

// The steps that the processes of a broker and a proxy share.
namespace muir::server {

// Ignores SIGPIPE, raises the limits of descriptors and threads to their maximum, and blocks `signals` in this thread
// and in all later ones, so that the caller can wait for them.
void prepare_to_serve(const sigset_t& signals);

// Notifies the service manager.  A failure is only logged.
void notify(std::string_view state);

// Returns the exit code of `serve`, or fails with a message if the system refuses to create a thread.
int fail_without_threads(const std::function<int()>& serve);

}  // namespace muir::server
