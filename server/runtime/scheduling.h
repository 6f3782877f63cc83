#pragma once

namespace muir::server {

// Functions that change how the kernel schedules the calling thread.  They do nothing if the operator has chosen a
// scheduling policy for the process, or if the kernel refuses.

// Asks for short time slices, for a thread that works briefly and sleeps again.  It then gets a processor immediately
// instead of waiting milliseconds for a thread that computes for a long time.  Its share of processor time stays the
// same.  Kernels before 6.12 ignore the request.
void ask_for_short_slices();

// Makes the kernel check now whether the thread's slice is over.  It otherwise does so only at a tick or a wake-up.
// Safe in a signal handler.
void end_slice_if_over();

// Keeps the calling thread from interrupting others when it gets work.  Its share of processor time stays the same.
void schedule_as_batch();

// Does the same, and gives the thread a tenth of the ordinary share when all processors are busy.
void stand_back();

}  // namespace muir::server
