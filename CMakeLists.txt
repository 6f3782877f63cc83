cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Debug, Release, RelWithDebInfo or MinSizeRel")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1" CACHE STRING "What ships is optimised, and its stack traces have lines")
project(muir VERSION 0.1.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

set(MUIR_SANITIZE "" CACHE STRING "Sanitizers to build with: address,undefined or thread")
option(MUIR_FUZZ "Build the *_fuzz.cc files as libFuzzer programs (clang only)" OFF)
set(MUIR_TESTS OFF CACHE STRING "Tests to build: OFF, unit (those beside the code), clients (compat-tests), or ON for all")

include(cmake/muir.cmake)
enable_testing()

# One line per folder: its name, then the folders that it may include.  The tidy test checks every include against this
# graph.  A folder without sources is an empty target.
muir_library(wire/base)
muir_library(wire/codec DEPENDS wire/base LINK Boost::json)
muir_messages(wire/schema DEPENDS wire/base wire/codec)
muir_library(wire/record DEPENDS wire/base LINK ZLIB::ZLIB PkgConfig::LZ4 PkgConfig::SNAPPY PkgConfig::ZSTD)

muir_library(storage/disk DEPENDS wire/base)
muir_library(storage/encryption DEPENDS wire/base wire/record PRIVATE_LINK OpenSSL::Crypto)
muir_library(storage/log DEPENDS wire/base wire/record storage/disk storage/encryption LINK Boost::json)
if(MUIR_UNIT_TESTS AND MUIR_SANITIZE)
  set_tests_properties(storage/log PROPERTIES ENVIRONMENT MUIR_MODEL_SEEDS=1000)  # Instead of 10,000.
endif()
muir_library(storage/replication DEPENDS wire/base)
muir_library(storage/raft DEPENDS wire/base)

muir_library(auth/acl DEPENDS wire/base)
muir_library(auth/principal LINK RE2)
muir_library(auth/sasl DEPENDS wire/base wire/codec auth/principal LINK OpenSSL::Crypto Boost::json RE2 PRIVATE_LINK
             PkgConfig::KERBEROS PkgConfig::SASL2)
muir_library(auth/tls DEPENDS wire/base auth/acl auth/principal LINK OpenSSL::SSL OpenSSL::Crypto RE2)

muir_library(server/metrics DEPENDS wire/base wire/codec)
muir_library(server/runtime DEPENDS wire/base server/metrics LINK spdlog::spdlog OpenSSL::SSL PRIVATE_LINK Boost::url)
muir_library(server/config/documentation)
muir_library(server/config DEPENDS wire/base wire/codec auth/sasl server/config/documentation LINK RE2)
muir_library(server/transport DEPENDS server/metrics wire/base wire/codec wire/schema auth/acl auth/sasl auth/tls server/runtime
             server/config)
muir_library(server/metadata DEPENDS server/metrics wire/base wire/codec wire/schema storage/raft auth/acl auth/sasl server/runtime
             server/config)
muir_library(server/tenant DEPENDS wire/base wire/codec wire/schema auth/acl auth/sasl server/runtime server/config
             server/metadata PRIVATE_LINK OpenSSL::Crypto RE2)
muir_library(server/encryption DEPENDS storage/disk storage/encryption storage/log server/runtime
             server/config server/tenant PRIVATE_LINK OpenSSL::Crypto)
muir_library(server/audit DEPENDS wire/base wire/schema auth/acl server/runtime server/config server/tenant
             TEST_DEPENDS server/metadata)
muir_library(server/quota DEPENDS wire/base server/runtime server/config server/metadata server/tenant)
muir_library(server/quorum DEPENDS server/metrics wire/base wire/codec wire/schema wire/record storage/disk storage/log storage/raft
             auth/sasl server/runtime server/transport server/config server/metadata LINK Boost::json)
if(MUIR_UNIT_TESTS)
  set_tests_properties(storage/log server/quorum PROPERTIES COST 100 TIMEOUT 600)  # The longest ones begin first.
endif()
muir_library(server/controller DEPENDS server/metrics wire/base wire/codec wire/schema auth/acl auth/sasl server/runtime server/config
             server/metadata server/quorum TEST_DEPENDS storage/disk)
muir_library(server/replica DEPENDS server/metrics wire/base wire/schema wire/record storage/disk storage/log storage/replication
             storage/encryption server/runtime server/transport server/config server/metadata)
muir_library(server/fetching DEPENDS server/metrics wire/base server/runtime server/metadata server/replica)
muir_library(server DEPENDS wire/base wire/codec wire/record storage/log server/runtime server/transport server/quorum
             server/replica)
muir_library(server/coordinator/state_machine DEPENDS wire/base wire/codec)
muir_library(server/coordinator/group DEPENDS wire/base wire/codec wire/schema server/coordinator/state_machine)
muir_library(server/coordinator/group_cluster DEPENDS wire/base server/config server/metadata)
muir_library(server/coordinator/consumer DEPENDS wire/base wire/codec wire/schema server/config server/metadata
             server/coordinator/state_machine server/coordinator/group server/coordinator/group_cluster PRIVATE_LINK RE2)
muir_library(server/coordinator/streams DEPENDS wire/base wire/codec wire/schema server/config server/metadata
             server/coordinator/state_machine server/coordinator/group server/coordinator/group_cluster)
muir_library(server/coordinator/share_state DEPENDS wire/base wire/codec wire/schema server/coordinator/state_machine)
muir_library(server/coordinator/share_group DEPENDS wire/base wire/schema server/metadata
             server/coordinator/state_machine server/coordinator/group server/coordinator/group_cluster
             server/coordinator/share_state)
muir_library(server/coordinator/transaction DEPENDS wire/base wire/codec wire/schema server/coordinator/state_machine)
muir_library(server/coordinator DEPENDS wire/base wire/codec wire/schema wire/record storage/log server/runtime server/config
             server/coordinator/consumer server/coordinator/streams
             server/transport server/metadata server/replica server server/coordinator/state_machine server/coordinator/group
             server/coordinator/transaction server/coordinator/share_group server/coordinator/group_cluster
             TEST_DEPENDS server/coordinator/share_state)
muir_library(server/tenant/store DEPENDS wire/base wire/codec wire/schema wire/record auth/sasl server/runtime server/config
             server/transport server/metadata server/controller server/replica server/tenant)
muir_library(server/request DEPENDS server/metrics wire/base wire/codec wire/schema wire/record storage/disk auth/acl server/runtime server/transport
             server/config server/metadata server/audit server/tenant server/quota server/quorum server/controller
             server/replica server server/tenant/store)
muir_library(server/share DEPENDS wire/base wire/schema server/runtime server/config server/transport server/metadata
             server/replica server server/coordinator server/coordinator/share_state server/coordinator/share_group
             server/request)
muir_library(server/share/in_flight DEPENDS wire/base wire/codec server/coordinator/share_state)
muir_library(server/share/partitions DEPENDS server/metrics wire/base wire/codec storage/disk storage/log server/runtime server/metadata
             server/replica server/fetching server server/coordinator/group_cluster server/share/in_flight
             TEST_DEPENDS wire/record)
muir_library(server/share/dead_letters DEPENDS wire/base wire/codec wire/schema wire/record server/runtime server/config
             server/transport server/metadata server/tenant server/replica server server/request
             server/coordinator/group_cluster server/share/in_flight)
muir_library(server/share/requests DEPENDS server/tenant server/request server/share server/share/partitions)
muir_library(server/tenant/upkeep DEPENDS server/share wire/base server/runtime server/metadata server/replica server/coordinator
             server/coordinator/transaction server/tenant server/tenant/store server/audit server/request)
muir_library(server/coordinator/requests DEPENDS server/metrics wire/base storage/log server/metadata server/replica server
             server/coordinator server/coordinator/transaction server/request)
muir_library(server/login DEPENDS server/metrics wire/base wire/codec wire/schema auth/acl auth/sasl server/runtime server/config
             server/metadata server/tenant server/audit server/request)
muir_library(server/net DEPENDS server/metrics wire/base wire/codec wire/schema auth/tls server/runtime server/transport server/config
             server/tenant server/audit server/quota server/controller server/fetching server server/request server/login
             storage/disk TEST_DEPENDS server/metadata)
muir_handlers(server/handlers DEPENDS server/metrics wire/base wire/codec wire/schema wire/record storage/disk storage/log server/runtime server/config
              server/metadata server/quota server/quorum server/controller server/replica server/fetching server server/coordinator
              server/coordinator/requests server/tenant server/request server/login server/net
              server/coordinator/consumer server/coordinator/streams
              server/share
              server/share/requests
              TEST_DEPENDS auth/acl server/transport server/audit)
muir_library(server/tenant/handlers DEPENDS wire/base wire/codec wire/schema server/runtime server/metadata server/tenant
             server/request LINK server_handlers)
muir_library(server/proxy/access DEPENDS wire/base wire/codec wire/schema auth/acl auth/sasl server/runtime
             server/config server/metadata server/tenant server/quorum server/controller server/request server/handlers
             TEST_DEPENDS server/audit server/quota server/login server/net)
muir_library(server/proxy DEPENDS wire/base wire/codec wire/schema server/runtime server/config server/transport
             server/metadata server/tenant server/quota server server/request server/login server/net
             server/proxy/access)
muir_library(server/cli/client DEPENDS wire/base wire/codec auth/tls server/runtime server/transport server/config)
muir_library(server/operations DEPENDS wire/base wire/codec wire/schema auth/acl auth/sasl server/config server/transport
             server/cli/client LINK Boost::json)
muir_library(server/operations/records DEPENDS wire/base wire/schema wire/record server/cli/client)
muir_library(server/operations/access DEPENDS wire/schema auth/acl server/config server/tenant server/cli/client)
muir_library(server/balancer DEPENDS wire/schema server/runtime server/config server/cli/client server/operations)
muir_library(server/doctor DEPENDS server/config server/operations server/balancer)
muir_library(server/telemetry DEPENDS wire/base wire/codec wire/record server/metrics server/config PRIVATE_LINK RE2)
muir_library(server/telemetry/handlers DEPENDS wire/schema server/metadata server/request server/telemetry)
muir_library(server/admin/http DEPENDS wire/base wire/codec auth/tls server/runtime server/config PRIVATE_LINK Boost::url)
muir_library(server/admin/export DEPENDS wire/codec wire/schema server/metrics server/config server/transport
             server/metadata server/quorum server/controller server/replica server/fetching server/coordinator
             server/coordinator/consumer server/coordinator/streams server/share server/share/partitions server/request
             server/net)
muir_embedded_files(console_files server/admin/console/web)
muir_library(server/admin/console DEPENDS wire/base wire/codec wire/schema auth/acl server/runtime server/config server/transport
             server/cli/client server/operations server/operations/records server/operations/access server/admin/http
             SOURCES ${console_files})
muir_library(server/process DEPENDS wire/base wire/codec wire/schema storage/disk storage/log auth/acl auth/sasl
             server/metrics server/runtime server/transport server/config server/metadata server/audit server/quota
             server/quorum server/controller server/replica server/fetching server/coordinator server/request
             server/login server/net server/handlers server/encryption server/share server/share/partitions
             server/share/dead_letters server/tenant server/tenant/store server/tenant/upkeep server/tenant/handlers
             server/proxy server/proxy/access server/cli/client server/balancer server/telemetry
             server/telemetry/handlers server/admin/http server/admin/export server/admin/console)
muir_library(server/migration DEPENDS storage/disk storage/log storage/raft server/runtime server/config
             server/metadata server/quorum server/tenant/store server/net server/operations server/process)
muir_library(server/cli/command_line DEPENDS wire/base wire/record PRIVATE_LINK CLI11::CLI11)
muir_library(server/cli/admin DEPENDS wire/base wire/codec auth/sasl server/config server/cli/client server/operations
             server/cli/command_line)
muir_library(server/cli/bench DEPENDS wire/base wire/codec wire/schema wire/record server/transport server/cli/client
             server/cli/command_line LINK Boost::json)
muir_library(server/cli/records DEPENDS wire/base wire/codec wire/schema wire/record server/cli/client
             TEST_DEPENDS server/operations/records)
muir_library(server/cli/offline DEPENDS wire/base wire/codec wire/schema wire/record storage/log server/config
             server/quorum server/process server/cli/command_line)
muir_library(server/cli/upkeep DEPENDS wire/base server/config server/cli/client server/operations server/balancer
             server/doctor server/migration server/cli/command_line server/cli/admin)
muir_library(server/cli DEPENDS wire/base wire/codec wire/schema storage/disk storage/log server/config
             server/quorum server/process server/cli/client server/cli/command_line server/cli/bench server/tenant
             server/encryption server/operations/records server/operations/access server/cli/admin server/cli/offline
             server/cli/upkeep server/cli/records)
muir_runs_rarely(server/operations server/balancer server/doctor server/telemetry server/telemetry/handlers
                 server/admin/http server/admin/export server/admin/console server/cli/command_line server/cli/admin
                 server/cli/offline server/cli/upkeep server/migration)

add_executable(muir server/cli/main.cc)
target_link_libraries(muir PRIVATE server_cli)
include(cmake/package/package.cmake)
if(MUIR_CLIENT_TESTS)
  add_subdirectory(compat-tests/bench/floor)
  add_subdirectory(compat-tests)
endif()
