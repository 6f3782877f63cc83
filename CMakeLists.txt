cmake_minimum_required(VERSION 3.25)
set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Debug, Release, RelWithDebInfo or MinSizeRel")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1" CACHE STRING "What ships is optimised, and its stack traces have lines")
project(muir VERSION 0.3.0 LANGUAGES CXX)  # The only place of this number: docs/operate/versions.md.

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
set(MUIR_SOURCES_PER_BATCH 40 CACHE STRING "How many sources of a library are compiled at once, at most; 1 compiles each alone")

include(cmake/dependencies.cmake)
include(cmake/compiler.cmake)
include(cmake/libraries.cmake)
include(cmake/generated.cmake)
enable_testing()

# What serves records or decides failovers is optimised fully, and by a profile in a release.  The rest gets -O1.  An entry
# is a folder without its parts, or a source.
file(GLOB MUIR_HOT RELATIVE ${CMAKE_SOURCE_DIR}
     wire/* auth/acl storage/disk storage/encryption storage/log storage/log/* storage/objects storage/raft storage/replication
     server/runtime server/runtime/* server/schemas server/metadata/image server/metadata/state server/metadata/publishing
     server/transport server/errors server/tenancy/* server/registry server/request server/net server/proxy server/cli/bench
     server/kraft/quorum server/kraft/quorum/log server/kraft/quorum/network server/kraft/controller
     server/kraft/controller/state server/kraft/controller/partitions server/kraft/controller/brokers
     server/replica server/replica/directories server/replica/partitions server/replica/following server/replica/cleaning
     server/replica/fetching server/coordinator/group server/coordinator/transaction server/coordinator/share_state
     server/coordinator/host server/broker/share server/broker/links/copying server/handlers/steps server/handlers/old_versions
     server/handlers/produce.cc server/handlers/fetch.cc server/handlers/share_fetch.cc server/handlers/share_acknowledge.cc
     server/handlers/*offset_commit.cc server/handlers/*txn*.cc)

# Sources that share no batch.  Beast, Asio and CLI11 need much memory.  The others define macros for the headers that
# they include, or are replaced in the simulation.
set(MUIR_ALONE
    server/admin/http/http_parsing.cc server/cli/command_line/command_line.cc server/coordinator/group/topics_hash.cc
    server/net/idle_connection_test.cc wire/base/frame_pool.cc wire/base/frame_pool_test.cc wire/record/xxhash32.cc
    wire/record/crc32c_avx512.cc)
# After the headers of fmt, gcc 12 takes a debug build for an optimized one, and cannot compile some intrinsics.
set_source_files_properties(wire/record/crc32c_avx512.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON)

muir_generate_messages(wire/schema)
muir_generate_api_table(server/handlers)
muir_embed_files(server/admin/console/web)
muir_generate_version(server/process)

# The libraries from the lowest, and what their files may include.  The test `tidy` checks every #include against this.
# USES: the libraries below it, and all that those use.  PARTS: its folders from the lowest, where "." is its own; each
# may include those before it, and tests may include all.  CORE: `./dev test` runs its unit tests.
set(MUIR_HEADER base)  # The precompiled header of the libraries that follow: cmake/precompiled/base.h.
muir_library(wire CORE PARTS base codec http record schema)
muir_library(storage CORE USES wire PARTS raft replication disk encryption log/files log/batches log/segment log/producers
             log/compaction log/state log/recovery log stores stores/cloud tiering objects)
muir_library(auth CORE USES wire PARTS acl principal sasl claims tls/base tls/stores tls/trust tls)
muir_library(server/runtime USES storage PARTS metrics . http)
muir_library(server/schemas USES wire)
muir_library(server/config CORE USES auth server/runtime
             PARTS kubernetes files machine documentation keys listeners . topics container tiering)
muir_library(server/metadata USES server/config PARTS image state publishing calls links tiering)
muir_library(server/transport USES server/config PARTS tokens .)
muir_library(server/errors USES server/transport)

set(MUIR_HEADER server)
muir_library(server/tenancy USES server/metadata PARTS tenant audit quota)
muir_library(server/registry USES server/metadata server/schemas)
muir_library(server/client USES server/metadata server/schemas server/transport
             PARTS connection status links records pages admin balancer tiering doctor plugins schemas search)
muir_library(server/kraft CORE USES server/errors server/metadata
             PARTS quorum/log quorum/format quorum quorum/network controller/state controller/partitions controller/brokers
                   controller/security controller/configs controller/topics controller channel)
muir_library(server/replica CORE USES server/errors server/tenancy
             PARTS encryption directories partitions following repair cleaning . fetching)
muir_library(server/request USES server/errors server/tenancy PARTS . authorizers descriptions login/strimzi login)
muir_library(server/coordinator CORE USES server/replica
             PARTS machine group consumer_group share_state share_group streams_group transaction host)
muir_library(server/net CORE USES server/replica server/request)
muir_library(server/proxy USES server/client server/kraft server/net PARTS access . links tenants)
muir_library(server/broker USES server/coordinator server/kraft server/registry server/request
             PARTS telemetry client cluster share services tiering tenants links/context links/source links/copying
                   links/state links/import links/mirror links/driver links deletions registry)
muir_library(server/handlers CORE USES server/broker server/net PARTS steps . old_versions telemetry tenant)
muir_library(server/admin USES server/broker server/proxy PARTS http console metrics cruise_control registry strimzi traffic)
muir_library(server/process USES server/admin server/handlers PARTS start admin plugins upgrade proxy node migration)
muir_library(server/cli USES server/process PARTS command_line target bench records commands dump links tiered .)

# Of the copies of a template, the linker keeps the first.  So the fully optimised objects come first.
get_property(hot_objects GLOBAL PROPERTY MUIR_HOT_OBJECTS)
add_executable(muir ${hot_objects} server/cli/main.cc)
target_link_libraries(muir PRIVATE server_cli)
muir_compile(muir base cold)
if(MUIR_PROFILE_STEP)
  target_link_options(muir PRIVATE ${MUIR_PROFILE_OPTIONS} -fuse-ld=bfd)
endif()

include(cmake/package/package.cmake)
if(MUIR_CLIENT_TESTS OR MUIR_SANITIZE MATCHES address)
  add_subdirectory(compat-tests/faults/simulation)
endif()
if(MUIR_CLIENT_TESTS)
  add_subdirectory(compat-tests)
endif()
