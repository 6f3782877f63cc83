#pragma once

#include <string>
#include <vector>

// Sentences to append to an error message if this process lacks a permission.  They name the file, its owner and the
// remedy, and are empty if no permission is missing.  Both functions block.
namespace muir::server {

// Returns the advice for a file that must be readable.
std::string advice_to_read(const std::string& path);

// Returns the advice for log directories, which must be writable with all their files.
std::string advice_to_write(const std::vector<std::string>& directories);

}  // namespace muir::server
