#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "compat-tests/faults/simulation/workloads/admin_setting.h"
#include "compat-tests/faults/simulation/workloads/group_client.h"

namespace muir::simulation {

// A topic name that is created, used and deleted again and again.  Topics are deleted only by id, so a topic exists
// until its deletion is requested, whatever requests arrive late.
class AdminTopic {
 public:
  AdminTopic(std::string name, ClusterClient& client, WriteHistory& history)
      : name_(std::move(name)), client_(client), history_(history), group_(client, name_ + "-readers") {}

  // Tries one random operation.
  void step();
  // Tries once to create the topic, unless it exists.  Returns whether it exists.
  bool ensure_exists();

  // Returns an empty string if the metadata of `broker` has all acknowledged changes.
  std::string problem_in_metadata(Connection& broker);
  // Checks the records and the committed offset of an existing topic, in a healthy cluster.
  void verify_contents();

  std::size_t deletions() const { return deleted_.size(); }

 private:
  // One topic that has the name, with what was acknowledged for it.
  struct Incarnation {
    Uuid id;
    std::int32_t partitions = 0;
    std::map<std::int64_t, std::string> records;  // The records of partition 0.
    bool has_setting = false;
  };

  std::optional<Incarnation> look_up(Connection& broker) const;
  void adopt_existing();
  void remove(Uuid id);
  void add_partition();
  void produce();
  void commit();
  void add_share_state();
  void check_offset(const GroupOffsets& offsets);
  AdminSetting setting() const { return {AdminSetting::Kind::topic, name_, "retention.bytes", 1'000'000'000}; }
  std::string label() const { return fmt::format("topic={} id={}", name_, current_->id.to_string()); }

  std::string name_;
  ClusterClient& client_;
  WriteHistory& history_;
  GroupClient group_;
  std::optional<Incarnation> current_;
  std::set<Uuid> retired_;                      // Their deletion was requested.
  std::set<Uuid> deleted_;                      // Their deletion was acknowledged.
  std::map<std::string, Uuid> topic_of_value_;  // For all acknowledged records.
  int values_ = 0;
};

}  // namespace muir::simulation
