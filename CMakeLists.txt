cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Debug, Release, RelWithDebInfo or MinSizeRel")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1" CACHE STRING "What ships is optimised, and its stack traces have lines")
project(muir VERSION 0.2.0 LANGUAGES CXX)  # The only place of this number: docs/operate/versions.md.

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

set(MUIR_SANITIZE "" CACHE STRING "Sanitizers to build with: address,undefined or thread")
option(MUIR_FUZZ "Build the *_fuzz.cc files as libFuzzer programs (clang only)" OFF)
set(MUIR_TESTS OFF CACHE STRING "Tests to build: OFF, unit (those beside the code), clients (compat-tests), or ON for all")
set(MUIR_COMMIT "" CACHE STRING "The commit that the program reports, for sources that are not a clone")
set(MUIR_PROFILE_STEP "" CACHE STRING "generate or use: a step of cmake/package/optimized_build.py")
set(MUIR_BATCH_SIZE 24 CACHE STRING "How many sources of a folder are compiled at once, at least; 1 compiles each alone")

include(cmake/muir.cmake)
enable_testing()

# One line per folder: its name, then the folders that it may include.  The tidy test checks every include against this
# graph.  A folder without sources is an empty target.
muir_library(wire/base)
muir_library(wire/codec DEPENDS wire/base LINK Boost::json)
muir_messages(wire/schema DEPENDS wire/base wire/codec)
muir_library(wire/http DEPENDS wire/base)
muir_library(wire/record DEPENDS wire/base LINK ZLIB::ZLIB PkgConfig::LZ4 PkgConfig::SNAPPY PkgConfig::ZSTD)

muir_library(storage/disk DEPENDS wire/base)
muir_library(storage/encryption DEPENDS wire/base wire/record PRIVATE_LINK OpenSSL::Crypto)
muir_library(storage/log DEPENDS wire/base wire/record storage/disk storage/encryption LINK Boost::json)
if(MUIR_UNIT_TESTS AND MUIR_SANITIZE)
  set_tests_properties(storage/log PROPERTIES ENVIRONMENT MUIR_MODEL_SEEDS=1000)  # Instead of 10,000.
endif()
muir_library(storage/replication DEPENDS wire/base)
muir_library(storage/raft DEPENDS wire/base)
muir_library(storage/tiering DEPENDS wire/base wire/codec wire/schema wire/record storage/log)
muir_library(storage/stores DEPENDS wire/base)
muir_library(storage/stores/cloud DEPENDS wire/base wire/codec wire/http storage/stores PRIVATE_LINK OpenSSL::Crypto
             PkgConfig::PUGIXML)
muir_library(storage/objects DEPENDS wire/base wire/codec wire/record storage/disk storage/encryption storage/log
             storage/stores storage/tiering PRIVATE_LINK OpenSSL::Crypto)

muir_library(auth/acl DEPENDS wire/base)
muir_library(auth/principal LINK RE2)
muir_library(auth/sasl DEPENDS wire/base wire/codec auth/principal LINK OpenSSL::Crypto Boost::json RE2 PRIVATE_LINK
             PkgConfig::KERBEROS PkgConfig::SASL2)
muir_library(auth/claims DEPENDS wire/base wire/codec auth/sasl LINK Boost::json RE2)
muir_library(auth/tls DEPENDS wire/base wire/codec auth/acl auth/principal LINK OpenSSL::SSL OpenSSL::Crypto RE2)

# Floor 2
muir_library(server/runtime/metrics DEPENDS wire/base wire/codec)
muir_library(server/runtime DEPENDS wire/base storage/disk server/runtime/metrics LINK spdlog::spdlog OpenSSL::SSL)
muir_library(server/runtime/http DEPENDS wire/base wire/codec wire/http PRIVATE_LINK Boost::url OpenSSL::SSL)

# Floor 3
muir_library(server/schemas DEPENDS wire/record
             wire/base wire/codec LINK Boost::json PRIVATE_LINK RE2)
muir_library(server/config/documentation)
muir_library(server/config/kubernetes DEPENDS wire/base wire/codec server/runtime/http PRIVATE_LINK RE2 Boost::json)
muir_library(server/config DEPENDS wire/base wire/codec auth/sasl auth/claims auth/tls server/config/documentation
             server/config/kubernetes LINK RE2)
muir_library(server/config/container DEPENDS wire/base server/config)
muir_library(server/config/tiering DEPENDS wire/base wire/codec storage/stores storage/stores/cloud storage/objects
             server/config)

# Floor 4
muir_library(server/metadata DEPENDS wire/base wire/codec wire/schema storage/log storage/raft auth/acl auth/sasl
             server/runtime/metrics server/runtime server/config)
muir_library(server/metadata/links DEPENDS wire/base wire/schema server/config server/metadata)
muir_library(server/metadata/tiering DEPENDS wire/base wire/record storage/disk storage/objects storage/stores storage/tiering
             server/config server/config/tiering server/metadata PRIVATE_LINK OpenSSL::Crypto)
muir_library(server/transport/tokens DEPENDS wire/base wire/codec auth/tls server/runtime server/runtime/http
             server/config storage/stores/cloud)
muir_library(server/transport DEPENDS wire/base wire/codec wire/schema auth/acl auth/sasl auth/tls
             server/runtime/metrics server/runtime server/config server/transport/tokens)

# Floor 5
muir_library(server/registry DEPENDS wire/base wire/codec wire/record server/schemas server/config server/metadata
             PRIVATE_LINK OpenSSL::Crypto)
muir_library(server/client/connection DEPENDS wire/base wire/codec wire/schema auth/tls server/runtime server/config
             server/transport/tokens server/transport)
muir_library(server/client/admin DEPENDS wire/base wire/codec wire/schema auth/acl auth/sasl server/runtime/metrics
             server/runtime server/config server/client/connection server/client/pages LINK Boost::json)
muir_library(server/client/balancer DEPENDS wire/base wire/schema server/runtime server/config
             server/client/connection server/client/admin)
muir_library(server/client/links DEPENDS server/metadata/links server/client/connection)
muir_library(server/client/doctor DEPENDS wire/base server/config server/client/connection server/client/admin
             server/client/balancer server/client/tiering server/client/links wire/schema
             server/client/records)
muir_library(server/client/plugins DEPENDS wire/base wire/schema server/runtime server/config server/client/connection)
muir_library(server/client/records DEPENDS wire/base wire/codec wire/schema wire/record server/client/connection)
muir_library(server/client/tiering DEPENDS wire/base storage/tiering server/config server/client/connection
             server/client/admin server/client/pages)
muir_library(server/errors DEPENDS wire/base wire/codec wire/record storage/log server/runtime server/transport)
muir_library(server/client/schemas DEPENDS wire/http server/metadata/links
             server/schemas
             wire/base wire/codec wire/schema wire/record server/runtime/http server/config
             server/client/connection PRIVATE_LINK Boost::url)
muir_library(server/client/search DEPENDS wire/base server/config server/client/connection server/client/schemas
             PRIVATE_LINK RE2)
muir_library(server/client/pages DEPENDS wire/schema server/client/connection server/client/records)
muir_library(server/tenancy/tenant DEPENDS wire/base wire/codec wire/schema auth/acl auth/sasl auth/tls server/runtime
             server/config server/metadata PRIVATE_LINK OpenSSL::SSL OpenSSL::Crypto RE2)
muir_library(server/tenancy/audit DEPENDS wire/base wire/schema auth/acl server/runtime server/config
             server/tenancy/tenant TEST_DEPENDS server/metadata)
muir_library(server/tenancy/quota DEPENDS wire/base server/runtime server/config server/metadata server/tenancy/tenant)

# Floor 6
muir_library(server/kraft/quorum DEPENDS wire/base wire/codec wire/schema wire/record storage/disk storage/log
             storage/raft auth/sasl server/runtime/metrics server/runtime server/config server/metadata server/transport
             server/errors LINK Boost::json)
muir_library(server/kraft/controller DEPENDS wire/base wire/codec wire/schema auth/acl auth/sasl server/runtime/metrics
             server/runtime server/config server/metadata server/errors server/kraft/quorum server/metadata/links
             TEST_DEPENDS storage/disk)
muir_library(server/kraft/channel DEPENDS server/metadata/links
             wire/base wire/codec wire/schema auth/acl server/runtime server/config
             server/metadata server/transport server/errors server/kraft/quorum server/kraft/controller)
muir_library(server/replica/encryption DEPENDS wire/base wire/codec wire/record storage/disk storage/encryption
             storage/log storage/stores server/runtime server/runtime/http server/config server/tenancy/tenant
             PRIVATE_LINK OpenSSL::Crypto)
muir_library(server/replica/partitions DEPENDS wire/base wire/schema wire/record storage/disk
             storage/encryption storage/log storage/replication server/runtime/metrics server/runtime server/config
             server/metadata server/transport server/errors server/tenancy/quota server/metadata/links)
muir_library(server/replica/fetching DEPENDS wire/base server/runtime/metrics server/runtime server/metadata
             server/errors server/tenancy/tenant server/replica/partitions)
muir_library(server/request DEPENDS wire/base wire/codec wire/schema wire/record storage/disk auth/acl auth/sasl
             server/runtime/metrics server/runtime server/config server/metadata server/errors server/tenancy/tenant
             server/tenancy/audit server/tenancy/quota server/metadata/links)
muir_library(server/request/login/strimzi DEPENDS wire/base auth/sasl auth/claims auth/tls server/runtime
             server/runtime/http server/config)
muir_library(server/request/authorizers DEPENDS wire/base wire/schema auth/acl auth/sasl auth/tls server/runtime
             server/runtime/http server/config server/request wire/codec wire/http)
muir_library(server/request/login DEPENDS wire/base wire/codec wire/schema auth/acl auth/sasl server/runtime/metrics
             server/runtime server/runtime/http server/config server/metadata server/tenancy/tenant server/tenancy/audit
             server/tenancy/quota server/request server/request/login/strimzi)

# Floor 7
muir_library(server/coordinator/machine DEPENDS wire/base wire/codec server/runtime/metrics)
muir_library(server/coordinator/group DEPENDS wire/base wire/codec wire/schema server/config server/metadata
             server/coordinator/machine)
muir_library(server/coordinator/consumer_group DEPENDS wire/base wire/codec wire/schema server/config server/metadata
             server/errors server/coordinator/machine server/coordinator/group PRIVATE_LINK RE2)
muir_library(server/coordinator/share_state DEPENDS wire/base wire/codec wire/schema server/coordinator/machine)
muir_library(server/coordinator/share_group DEPENDS wire/base wire/schema server/metadata server/errors
             server/coordinator/machine server/coordinator/group server/coordinator/share_state)
muir_library(server/coordinator/streams_group DEPENDS wire/base wire/codec wire/schema server/config server/metadata
             server/errors server/coordinator/machine server/coordinator/group)
muir_library(server/coordinator/transaction DEPENDS wire/base wire/codec wire/schema server/coordinator/machine)
muir_library(server/coordinator/host DEPENDS wire/base wire/codec wire/schema wire/record storage/log server/runtime
             server/config server/metadata server/transport server/errors server/tenancy/tenant
             server/replica/partitions server/coordinator/machine server/coordinator/group
             server/coordinator/consumer_group server/coordinator/share_state server/coordinator/share_group
             server/coordinator/streams_group server/coordinator/transaction server/runtime/metrics
             server/metadata/links)
muir_library(server/net DEPENDS wire/base wire/codec wire/schema storage/disk auth/sasl auth/tls server/runtime/metrics
             server/runtime server/config server/metadata server/transport server/errors server/tenancy/tenant
             server/tenancy/audit server/tenancy/quota server/replica/fetching server/request server/request/login)

# Floor 8
muir_library(server/broker/cluster DEPENDS server/metadata/links
             wire/base wire/codec wire/schema server/runtime/metrics server/runtime
             server/config server/metadata server/errors server/kraft/quorum server/kraft/channel
             server/replica/partitions server/request server/transport)
muir_library(server/broker/client DEPENDS wire/base wire/schema wire/record storage/log storage/replication
             server/runtime server/metadata server/transport server/errors server/replica/partitions)
muir_library(server/broker/share DEPENDS wire/base wire/codec wire/schema wire/record storage/disk storage/log
             server/runtime/metrics server/runtime server/config server/metadata server/errors server/tenancy/tenant
             server/kraft/channel server/replica/partitions server/replica/fetching server/coordinator/group
             server/coordinator/share_state server/coordinator/share_group server/coordinator/host
             server/broker/client)
muir_library(server/broker/services DEPENDS server/runtime server/replica/partitions server/replica/fetching
             server/coordinator/host server/broker/cluster server/broker/share)
muir_library(server/broker/telemetry DEPENDS wire/base wire/codec wire/record server/runtime/metrics server/runtime
             server/config server/tenancy/tenant PRIVATE_LINK RE2)
muir_library(server/broker/tenants DEPENDS wire/base wire/codec wire/schema wire/record storage/log auth/sasl
             server/runtime server/config server/metadata server/tenancy/tenant server/tenancy/audit
             server/kraft/controller server/kraft/channel server/replica/encryption server/replica/partitions
             server/request server/coordinator/transaction server/coordinator/host server/broker/share
             server/broker/services server/broker/tiering server/metadata/links server/broker/client)
muir_library(server/broker/tiering DEPENDS wire/base wire/record storage/disk storage/encryption storage/log
             storage/objects storage/tiering server/runtime server/config server/metadata server/kraft/channel
             server/replica/partitions server/broker/client storage/stores server/metadata/tiering server/coordinator/group
             server/coordinator/host server/transport server/transport/tokens wire/schema)
muir_library(server/broker/links/context DEPENDS wire/base server/runtime server/config server/metadata server/metadata/links)
muir_library(server/broker/links/source DEPENDS server/runtime
             wire/base wire/codec wire/schema server/config server/metadata
             server/metadata/links server/transport server/transport/tokens server/tenancy/tenant server/broker/tenants
             server/broker/links/context server/broker/client PRIVATE_LINK RE2)
muir_library(server/broker/links/mirror DEPENDS wire/base wire/codec wire/schema auth/acl server/runtime
             server/config server/metadata server/metadata/links server/tenancy/tenant server/kraft/channel
             server/broker/tenants server/broker/links/context server/broker/links/source server/broker/client)
muir_library(server/broker/links/copying DEPENDS wire/base wire/schema wire/record storage/log server/runtime
             server/metadata server/metadata/links server/tenancy/tenant server/replica/partitions server/request
             server/coordinator/host server/broker/services server/broker/links/context server/broker/links/source)
muir_library(server/broker/links/state DEPENDS server/coordinator/host
             wire/base wire/codec wire/schema wire/record storage/log server/runtime
             server/metadata server/metadata/links server/tenancy/tenant server/replica/partitions
             server/coordinator/machine server/coordinator/group server/coordinator/consumer_group
             server/coordinator/share_state server/coordinator/transaction server/broker/services
             server/broker/links/context server/broker/links/source server/broker/client)
muir_library(server/broker/links/driver DEPENDS server/config
             auth/acl auth/sasl wire/record storage/log server/request server/tenancy/tenant server/broker/tenants
             wire/base server/runtime server/metadata server/metadata/links
             server/kraft/channel server/coordinator/host server/broker/links/context server/broker/links/source
             server/broker/links/mirror server/broker/links/state server/broker/links/import)
muir_library(server/broker/links/import DEPENDS wire/base wire/codec server/runtime server/metadata server/metadata/links
             server/errors server/tenancy/tenant server/request server/coordinator/machine server/coordinator/group
             server/coordinator/consumer_group server/coordinator/share_state server/coordinator/share_group
             server/coordinator/streams_group server/coordinator/transaction server/coordinator/host
             server/broker/services server/broker/links/context server/broker/links/source server/broker/links/state)
muir_library(server/broker/links DEPENDS wire/codec storage/log server/replica/partitions
             server/runtime server/metadata server/metadata/links server/transport
             server/kraft/channel server/request server/broker/services server/broker/tenants server/broker/links/context
             server/broker/links/copying server/broker/links/import server/broker/links/driver)
muir_library(server/broker/deletions DEPENDS server/metadata server/metadata/links server/kraft/channel
             server/tenancy/tenant server/replica/partitions server/coordinator/host server/broker/services server/broker/links)
muir_library(server/broker/registry DEPENDS wire/base wire/codec wire/record wire/schema storage/log server/runtime
             server/runtime/metrics server/config server/schemas server/metadata server/metadata/links server/transport
             server/errors server/registry server/tenancy/tenant server/tenancy/quota server/kraft/channel server/request
             server/broker/client server/broker/services server/broker/links server/broker/deletions)
muir_library(server/proxy/access DEPENDS wire/base wire/codec wire/schema auth/acl auth/sasl server/runtime
             server/config server/metadata server/errors server/tenancy/tenant server/kraft/quorum server/request
             server/metadata/links TEST_DEPENDS server/tenancy/audit server/tenancy/quota LINK server_handlers)
muir_library(server/proxy DEPENDS wire/base wire/codec wire/schema server/runtime server/config server/metadata
             server/transport server/errors server/tenancy/tenant server/tenancy/quota server/request
             server/request/login server/net server/proxy/access server/transport/tokens server/runtime/metrics
             wire/record auth/sasl server/metadata/links)
muir_library(server/proxy/links DEPENDS wire/base wire/schema server/runtime server/metadata/links server/proxy)
muir_library(server/proxy/tenants DEPENDS wire/base wire/schema wire/record server/runtime server/config server/metadata
             server/tenancy/tenant server/client/connection server/client/records server/proxy/access server/proxy)

# Floor 9
muir_library(server/admin/http DEPENDS wire/base wire/codec wire/record auth/sasl auth/tls server/runtime server/config
             server/transport PRIVATE_LINK Boost::url)
muir_library(server/admin/registry DEPENDS wire/base wire/codec wire/schema auth/sasl server/registry server/tenancy/tenant
             server/tenancy/quota server/request server/request/login server/broker/registry server/admin/http)
muir_library(server/admin/strimzi DEPENDS wire/base storage/log auth/tls server/config/kubernetes server/config
             server/admin/http)
muir_embedded_files(console_files server/admin/console/web)
muir_library(server/admin/console DEPENDS wire/base wire/codec wire/schema auth/acl server/runtime server/config
             server/transport server/client/connection server/client/admin server/client/records server/admin/http
             server/client/pages server/client/schemas server/client/search auth/sasl server/metadata
             server/client/tiering server/client/links SOURCES ${console_files})
muir_library(server/admin/metrics DEPENDS wire/base wire/codec wire/schema server/runtime/metrics server/runtime
             server/runtime/http server/config server/metadata server/transport server/tenancy/tenant
             server/tenancy/quota server/kraft/quorum server/kraft/controller server/kraft/channel
             server/replica/partitions server/replica/fetching server/request server/coordinator/consumer_group
             server/coordinator/streams_group server/coordinator/host server/net server/broker/share
             server/broker/services server/broker/tenants auth/tls server/coordinator/share_group server/proxy
             server/broker/tiering server/metadata/links server/broker/links)
muir_library(server/admin/traffic DEPENDS wire/base wire/schema server/runtime/metrics server/runtime
             server/admin/metrics)
muir_library(server/admin/cruise_control DEPENDS wire/base wire/codec server/runtime/metrics server/runtime
             server/config server/metadata server/client/connection server/client/admin server/client/plugins
             server/client/records server/broker/services server/admin/metrics)
muir_library(server/handlers/steps DEPENDS server/broker/registry
             server/broker/deletions
             wire/base wire/codec wire/schema wire/record storage/log
             server/runtime/metrics server/runtime server/config server/metadata server/errors server/tenancy/tenant
             server/kraft/quorum server/kraft/controller server/kraft/channel server/replica/partitions server/request
             server/coordinator/transaction server/coordinator/host server/net server/broker/share
             server/broker/services server/broker/tenants server/tenancy/audit server/request/authorizers
             server/metadata/links server/broker/links)
muir_handlers(server/handlers DEPENDS server/broker/registry
             wire/base wire/codec wire/schema wire/record storage/disk storage/log auth/sasl
              server/runtime/metrics server/runtime server/config server/metadata server/errors server/tenancy/tenant
              server/tenancy/quota server/kraft/quorum server/kraft/controller server/kraft/channel
              server/replica/partitions server/replica/fetching server/request server/request/login
              server/coordinator/machine server/coordinator/consumer_group server/coordinator/streams_group
              server/coordinator/host server/net server/broker/cluster server/broker/share server/broker/services
              server/request/authorizers server/metadata/links
              server/handlers/steps TEST_DEPENDS auth/acl server/transport server/tenancy/audit server/tenancy/quota)
muir_library(server/handlers/telemetry DEPENDS wire/schema server/metadata server/request server/broker/telemetry)
muir_library(server/handlers/old_versions DEPENDS wire/codec wire/schema wire/record storage/log server/config
             server/metadata server/errors server/tenancy/tenant server/tenancy/quota server/replica/partitions
             server/request server/broker/services server/handlers/steps)
muir_library(server/handlers/tenant DEPENDS wire/base wire/codec wire/schema server/runtime server/metadata
             server/errors server/tenancy/tenant server/request server/handlers/steps LINK server_handlers)

# Floor 10
muir_library(server/process/plugins DEPENDS server/config server/client/plugins server/tenancy/quota
             server/kraft/channel server/admin/metrics server/admin/cruise_control)
muir_version_source(version_source)
muir_library(server/process DEPENDS server/broker/registry server/admin/registry
             server/metadata/links
             server/broker/deletions
             wire/base wire/codec wire/schema storage/disk storage/log auth/acl auth/sasl
             server/runtime server/runtime/http server/config server/config/container server/metadata server/transport
             server/client/connection server/client/admin server/client/balancer server/client/schemas
             server/tenancy/tenant server/tenancy/audit server/tenancy/quota server/kraft/quorum server/kraft/controller
             server/kraft/channel server/replica/encryption server/replica/partitions server/replica/fetching
             server/request server/request/login/strimzi server/request/authorizers server/coordinator/host server/net
             server/broker/cluster server/broker/share server/broker/services server/transport/tokens
             server/broker/telemetry server/broker/tenants server/proxy server/admin/http
             server/admin/strimzi server/admin/console server/admin/metrics server/handlers server/handlers/telemetry
             server/handlers/old_versions server/handlers/tenant server/process/plugins server/admin/traffic server/config/tiering
             server/broker/tiering server/proxy/links server/proxy/tenants server/broker/links server/metadata/tiering
             SOURCES ${version_source})
muir_library(server/process/migration DEPENDS storage/disk storage/log storage/raft server/runtime server/config
             server/metadata server/client/connection server/client/admin server/kraft/quorum server/net
             server/broker/tenants server/process server/process/plugins server/request/authorizers
             server/request/login/strimzi server/transport/tokens server/admin/strimzi server/config/tiering
             server/broker/tiering)

# Floor 11
muir_library(server/cli/command_line DEPENDS wire/base wire/codec wire/record PRIVATE_LINK CLI11::CLI11)
muir_library(server/cli/target DEPENDS server/client/admin
             wire/base wire/schema server/config server/client/connection
             server/client/schemas server/cli/command_line)
muir_library(server/cli/records DEPENDS wire/base wire/codec wire/record server/config server/client/connection
             server/client/admin
             server/client/records server/client/schemas server/client/search server/cli/command_line server/cli/target
             LINK Boost::json PRIVATE_LINK RE2)
muir_library(server/cli/bench DEPENDS wire/base wire/codec wire/schema wire/record server/transport
             server/client/connection server/cli/command_line server/cli/target LINK Boost::json)
muir_library(server/cli/commands DEPENDS server/client/schemas
             server/client/links
             wire/base wire/codec storage/disk storage/log auth/sasl server/config
             server/config/container server/client/connection server/client/admin server/client/balancer
             server/client/doctor server/tenancy/tenant server/kraft/quorum server/replica/encryption server/process
             server/process/migration server/cli/command_line server/cli/target server/client/tiering)
muir_library(server/cli/dump DEPENDS wire/base wire/codec wire/schema wire/record storage/disk storage/log server/config
             server/client/schemas server/kraft/quorum server/process server/cli/command_line storage/tiering)
muir_library(server/cli/tiered DEPENDS wire/base wire/schema wire/record storage/disk storage/encryption storage/log
             storage/stores storage/tiering storage/objects server/config server/config/tiering server/metadata
             server/client/connection server/client/admin server/client/tiering server/kraft/quorum server/process
             server/cli/command_line server/cli/commands server/metadata/tiering server/coordinator/group)
muir_library(server/cli/links DEPENDS wire/base server/config server/metadata/links server/client/connection
             server/client/links server/cli/command_line server/cli/target server/cli/commands)
muir_library(server/cli DEPENDS wire/base server/config server/process server/cli/command_line server/cli/bench
             server/cli/commands server/cli/dump server/cli/records server/cli/tiered server/cli/links)

if(MUIR_UNIT_TESTS)
  # The longest tests begin first.
  set_tests_properties(storage/log server/kraft/quorum PROPERTIES COST 100 TIMEOUT 600)
  # `./dev test` runs the unit tests of the core.  CI compiles the others only with the sanitizers.
  set_property(TEST wire/codec wire/generator wire/record storage/log storage/replication storage/raft auth/acl auth/sasl
               server/config server/kraft/controller server/replica/partitions server/coordinator/group
               server/coordinator/transaction server/net server/handlers APPEND PROPERTY LABELS first)
endif()
muir_runs_rarely(server/config server/config/container server/config/documentation server/client/admin
                 server/client/balancer server/client/doctor server/broker/telemetry server/handlers/telemetry
                 server/admin/http server/admin/metrics server/admin/console server/process server/process/migration
                 server/cli/target
                 server/cli/command_line server/cli/commands server/cli/dump server/runtime/http server/handlers/tenant
                 server/broker/cluster server/kraft/channel server/config/kubernetes server/admin/strimzi
                 server/admin/traffic
                 server/client/plugins server/admin/cruise_control server/process/plugins auth/claims
                 server/request/login/strimzi server/transport/tokens)
muir_runs_rarely(server/broker/tiering server/metadata/tiering storage/stores/cloud server/config/tiering wire/http)
muir_runs_rarely(server/broker/links/import server/broker/links/state server/broker/tenants
                 server/metadata/links server/client/connection server/client/pages server/request/login wire/http
                 server/coordinator/streams_group)
muir_runs_rarely(server/broker/links/driver server/proxy/links server/proxy/tenants server/broker/links server/broker/deletions)
muir_runs_rarely(server/client/tiering server/cli/tiered server/client/links server/cli/links)
muir_runs_rarely(server/client/schemas server/broker/client server/broker/links/source server/broker/links/mirror)
# Beast, Asio and CLI11 need much memory.
muir_compiled_alone(server/admin/http/http_parsing.cc server/cli/command_line/command_line.cc)
# These define macros for the headers that they include.
muir_compiled_alone(server/coordinator/group/topics_hash.cc server/net/idle_connection_test.cc
                    wire/base/frame_pool_test.cc wire/record/xxhash32.cc)
muir_compiled_alone(wire/base/frame_pool.cc)  # The simulation has its own allocator.
# After the headers of fmt, gcc 12 takes a debug build for an optimized one, and cannot compile some intrinsics.
muir_compiled_alone(wire/record/crc32c_avx512.cc)
set_source_files_properties(wire/record/crc32c_avx512.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON)

add_executable(muir server/cli/main.cc)
target_link_libraries(muir PRIVATE server_cli)
muir_profile_guided(wire/base wire/codec wire/schema storage/disk storage/log storage/replication auth/acl server/runtime
                    server/metadata server/transport server/replica/partitions server/replica/fetching server/request
                    server/net server/handlers)
include(cmake/package/package.cmake)
if(MUIR_CLIENT_TESTS OR MUIR_SANITIZE MATCHES address)
  add_subdirectory(compat-tests/faults/simulation)
endif()
if(MUIR_CLIENT_TESTS)
  add_subdirectory(compat-tests/bench/floor)
  add_subdirectory(compat-tests)
endif()
