#pragma once

namespace muir::simulation {

// Moves the program's code to huge pages if the kernel has them, which makes long runs faster.  Child processes inherit
// them.  Profilers no longer find the names of functions then.
void move_code_to_huge_pages();

}  // namespace muir::simulation
