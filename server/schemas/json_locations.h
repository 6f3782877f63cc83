#pragma once

#include <deque>
#include <map>

#include <boost/json/value.hpp>

#include "server/schemas/walk.h"

namespace muir::server {

// Finds the targets of $ref in the documents of a JSON Schema, which outlive this object.  Its functions throw.
class JsonLocations {
 public:
  void add_document(std::string_view name, const boost::json::value& document);

  // Returns null if no document has the target.  `from` is the schema object with the reference.
  const boost::json::value* find(const boost::json::value& from, std::string_view reference) const;

 private:
  void scan(const boost::json::value& schema, const std::string* base);

  std::deque<std::string> uris_;
  std::map<const boost::json::value*, const std::string*> bases_;          // For the objects that have a reference.
  std::map<std::string, const boost::json::value*, std::less<>> targets_;  // By URI, or by the name of a reference.
};

}  // namespace muir::server
