#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/container/variable_lines.h"

namespace muir::server {

// What the environment variables of a container configure.
struct EnvironmentSettings {
  ConfigMap defaults;                              // Settings of the image, under those of a file and of variables.
  VariableLines lines;                             // Settings of the variables, over a file.
  std::optional<std::string> cluster_id;           // For the first start of a node.
  std::vector<std::string> add_scram;              // The same: users as `muir format --add-scram` takes them.
  std::vector<std::string> unused;                 // Variables without an effect on this broker.
  std::optional<std::string> initial_controllers;  // For the first start, as `muir format` takes them.
};

// Whether a variable of the images steers their JVM or its logging.  Muir has neither, and reads of KAFKA_OPTS what it
// needs elsewhere.
bool is_for_jvm(std::string_view variable);

// Returns the name of the setting that a variable of apache/kafka makes, without KAFKA_: `_` stands for a dot, `__` for
// an underscore, and `___` for a dash.
std::string setting_name(std::string_view variable);

// Whether a broker knows a setting, by itself or for one listener.
bool is_known_setting(std::string_view name);

// The settings of a node without any configuration, as those of Kafka's own images: every interface, port 9092.
ConfigMap single_node_defaults();

}  // namespace muir::server
