#pragma once

namespace muir::server {

class DeadLetterQueue;
class ShareCoordinator;
class ShareGroupService;
class SharePartitions;
class ShareStateClient;

// The parts of a broker that serve share groups (KIP-932).  They outlive every connection.
struct ShareServices {
  ShareCoordinator* coordinator = nullptr;
  ShareStateClient* state = nullptr;
  SharePartitions* partitions = nullptr;
  ShareGroupService* groups = nullptr;
  DeadLetterQueue* dead_letters = nullptr;
};

}  // namespace muir::server
