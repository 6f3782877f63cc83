#pragma once

#include <signal.h>

namespace muir::server {

// Returns the signals that stop a node: SIGTERM, SIGINT (Ctrl-C) and SIGHUP (a closed terminal).  The last two stay
// ignored if the process was started so, for example by nohup or in the background of a script, as in a JVM.
sigset_t stop_signals();

// Whether one of them has arrived and waits.  They are blocked in all threads, so a long start has to look for them.
bool is_stop_requested();

// Makes SIGTERM and SIGINT end the first process of a container, for which the kernel ignores signals without a
// handler.
void end_on_signals_as_first_process();

}  // namespace muir::server
