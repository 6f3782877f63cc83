# The product's own objects on a simulated operating system: see docs/internals/simulation.md.
find_package(Boost 1.81 REQUIRED COMPONENTS context)

set(objects "")
foreach(folder system libc clients workloads cluster checks faults undamaged runner)
  file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cc)
  list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
  add_library(simulation_${folder} OBJECT ${sources})
  target_link_libraries(simulation_${folder} PRIVATE wire_schema)
  muir_batched(simulation_${folder})
  list(APPEND objects $<TARGET_OBJECTS:simulation_${folder}>)
endforeach()
muir_lightly_optimized(simulation_clients simulation_workloads simulation_cluster simulation_checks simulation_faults
                       simulation_undamaged simulation_runner)
muir_compiled_alone(checks/invariants.cc)  # It includes most of the server.
# A sanitizer calls these functions before it has started.  Fortified headers would define some of them too.
target_compile_options(simulation_libc PRIVATE -fno-sanitize=all -U_FORTIFY_SOURCE -fno-delete-null-pointer-checks)
if(MUIR_SANITIZE)
  target_compile_definitions(simulation_system PRIVATE MUIR_SANITIZED)
endif()

add_library(simulation INTERFACE)
target_sources(simulation INTERFACE ${objects})
target_link_libraries(simulation INTERFACE server_cli_commands server_cli_tiered Boost::context)
add_executable(cluster_simulation)
target_link_libraries(cluster_simulation PRIVATE simulation)

if(MUIR_SANITIZE)
  add_test(NAME simulation/sanitized COMMAND cluster_simulation list 6 4)
  set_tests_properties(simulation/sanitized PROPERTIES TIMEOUT 1800 PROCESSORS 2)
else()
  add_executable(simulated_system_test system/system_test.cc)
  target_link_libraries(simulated_system_test PRIVATE simulation_system simulation_libc Boost::context GTest::gtest_main)
  muir_unoptimized(simulated_system_test)
endif()
