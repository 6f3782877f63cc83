#pragma once

// The archive and the RPM contain the program with all its libraries and their loader (ADR 134).  Their bin/muir is
// cmake/package/launcher.cc.  This file has what the launcher and the program must agree on.
namespace muir::server::launcher {

// The path by which the launcher was started, with its symbolic links.
inline constexpr const char* kStartedVariable = "MUIR_LAUNCHER";

// The directory into which the archive was unpacked, without symbolic links.
inline constexpr const char* kPrefixVariable = "MUIR_LAUNCHER_PREFIX";

// Paths below that directory.
inline constexpr const char* kLauncher = "/bin/muir";
inline constexpr const char* kLibraries = "/lib/muir/runtime";

// The command line of the process has these before the program's own arguments: --library-path LIBRARIES PROGRAM.
inline constexpr int kLoaderArguments = 3;

}  // namespace muir::server::launcher
