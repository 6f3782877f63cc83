#pragma once

#include <string>
#include <vector>

#include "auth/tls/stores/store_contents.h"

namespace muir::auth {

// Java serves the first key of a kind that its key manager lists, and lists keys in the order of its hash tables.  The
// two functions return aliases in the order in which Java's tables list them after they were put in one by one.
std::vector<std::string> hashtable_order(const std::vector<std::string>& aliases);  // java.util.Hashtable
std::vector<std::string> hash_map_order(std::vector<std::string> aliases);          // java.util.HashMap

// The keys of a store in the order of Java's key manager.  `aliases` are those of all entries, as the store lists them.
// Of keys with the same alias the last one stays, as in Java.
std::vector<KeyEntry> in_key_manager_order(std::vector<KeyEntry> keys, const std::vector<std::string>& aliases);

}  // namespace muir::auth
