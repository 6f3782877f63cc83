# The programs of the tests that look at the whole product.  Each test declares itself in its own file: see
# harness/declared_tests.py, which ctest runs to find them.
file(CONFIGURE OUTPUT declared_tests.cmake @ONLY CONTENT [[
execute_process(COMMAND "@Python3_EXECUTABLE@" -B "@CMAKE_CURRENT_SOURCE_DIR@/harness/declared_tests.py" "@CMAKE_BINARY_DIR@"
                OUTPUT_VARIABLE tests COMMAND_ERROR_IS_FATAL ANY)
cmake_language(EVAL CODE "${tests}")
]])
set_property(DIRECTORY PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/declared_tests.cmake)
pkg_check_modules(RDKAFKA REQUIRED IMPORTED_TARGET rdkafka++ rdkafka)

# muir_test_program(name level SOURCES pattern... LINK library...): `level` is that of muir_compile.
function(muir_test_program name level)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS ${ARG_SOURCES})
  add_executable(${name} ${sources})
  target_link_libraries(${name} PRIVATE ${ARG_LINK})
  muir_batched(${name})
  muir_compile(${name} base ${level})
endfunction()

muir_test_program(librdkafka_test test LINK PkgConfig::RDKAFKA GTest::gtest_main SOURCES clients/rdkafka_*.cc
                  clients/round_trip_test.cc clients/consumer_test.cc clients/errors_test.cc clients/groups_test.cc
                  clients/transactions_test.cc)
muir_test_program(every_version_test test LINK wire GTest::gtest_main SOURCES clients/*_version*_test.cc)
muir_test_program(golden_samples test LINK wire_testing SOURCES protocol/golden/samples.cc)
muir_test_program(golden_schemas test LINK wire SOURCES protocol/golden/schemas.cc)
muir_test_program(large_requests_test cold LINK wire GTest::gtest_main SOURCES protocol/fairness/*.cc)
muir_test_program(rdkafka_logins cold LINK PkgConfig::RDKAFKA SOURCES security/rdkafka_logins.cc)
muir_test_program(compat_load cold LINK PkgConfig::RDKAFKA SOURCES faults/node/history.cc faults/node/load.cc)
muir_test_program(upgrade_load cold LINK PkgConfig::RDKAFKA SOURCES faults/node/history.cc operations/upgrade/load.cc)
muir_test_program(transaction_load hot LINK server_cli SOURCES bench/transaction_load/*.cc)
muir_test_program(group_load hot LINK server_cli SOURCES bench/group_load/*.cc)
muir_test_program(bench_floor hot LINK wire SOURCES bench/floor/*.cc)

file(GLOB differential CONFIGURE_DEPENDS protocol/differential/*.cc)
list(FILTER differential EXCLUDE REGEX "_main\\.cc$")
muir_test_program(trace_player test LINK wire SOURCES ${differential} protocol/differential/player_main.cc)
muir_test_program(trace_recorder test LINK wire SOURCES ${differential} protocol/differential/recorder_main.cc)

# For LD_PRELOAD.  harness/test_targets.py builds them by their file names.
add_library(slow_syncs MODULE bench/slow_syncs.cc)
add_library(count_locks MODULE protocol/shards/count_locks.cc)
add_library(count_calls MODULE protocol/shards/count_calls.cc)
add_library(imitated_cpus MODULE protocol/shards/imitated_cpus.cc)
set_target_properties(slow_syncs count_locks count_calls imitated_cpus PROPERTIES PREFIX "" SUFFIX ""
                      LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

add_subdirectory(faults/simulation/mutants)
