#pragma once

#include <functional>
#include <string>

#include "server/tenancy/quota/quota_type.h"

namespace muir::server {

// Identifies the clients that share one quota, by user, client id, or both; a part that does not matter is empty.
// Kafka's metrics have the same values in the tags `user` and `client-id`.
struct QuotaEntity {
  QuotaType type = QuotaType::produce;
  std::string user;
  std::string client_id;

  bool operator==(const QuotaEntity&) const = default;
};

}  // namespace muir::server

template <>
struct std::hash<muir::server::QuotaEntity> {
  std::size_t operator()(const muir::server::QuotaEntity& entity) const noexcept {
    const std::hash<std::string> of;
    return (of(entity.user) * 31 + of(entity.client_id)) * 31 + static_cast<std::size_t>(entity.type);
  }
};
