#pragma once

#include <vector>

#include "server/metadata/image/broker_registration.h"

namespace muir::server {

// What the requests, the records and the images of brokers and controllers have in common.  Texts of requests and
// records are views: the source outlives the target.

// Appends each endpoint of `from`.
template <class From, class To>
void copy_endpoints(const std::vector<From>& from, std::vector<To>& to) {
  for (const From& endpoint : from) {
    auto& copy = to.emplace_back();
    copy.name = endpoint.name;
    copy.host = endpoint.host;
    copy.port = endpoint.port;
    copy.security_protocol = endpoint.security_protocol;
  }
}

// Appends each feature of `from` with its range of levels.
template <class To>
void copy_features(const SupportedFeatures& from, std::vector<To>& to) {
  for (const auto& [name, range] : from) {
    auto& copy = to.emplace_back();
    copy.name = name;
    copy.min_supported_version = range.min;
    copy.max_supported_version = range.max;
  }
}

template <class From, class To>
void copy_features(const std::vector<From>& from, std::vector<To>& to) {
  for (const From& feature : from) {
    auto& copy = to.emplace_back();
    copy.name = feature.name;
    copy.min_supported_version = feature.min_supported_version;
    copy.max_supported_version = feature.max_supported_version;
  }
}

}  // namespace muir::server
