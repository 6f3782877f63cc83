#pragma once

namespace muir::simulation {

// Finds out which instructions of this program run, without another build.  Only on x86-64.
// The file has one byte for each address of the program.  Each byte '?' gets a breakpoint, and becomes '!' when that is
// reached.  Several processes may share the file.
void set_breakpoints(const char* path);

}  // namespace muir::simulation
