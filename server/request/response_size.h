#pragma once

#include <cstddef>

#include "wire/codec/table.h"

// Measures messages by their schemas, for the limit of responses (response_memory.h).
namespace muir::server {

// Returns the bytes of all strings and byte arrays in `object`.  Records do not count.
std::size_t text_bytes(const wire::StructTable& table, const void* object);

// Returns about how much memory the arrays and texts of `object` take in a response.  A text counts twice: it is kept
// until the response is encoded, and it is part of the encoded response.
std::size_t response_bytes(const wire::StructTable& table, const void* object);

// Returns whether a response has a list of results, each with its own error code.
bool has_list_of_results(const wire::StructTable& response);

// Returns about how much memory a response needs for one result for each element of the arrays of `request`.  Such a
// result may have an error message that quotes the names around its element: those of its topic and of its group.
std::size_t bytes_of_results(const wire::StructTable& table, const void* request);

}  // namespace muir::server
