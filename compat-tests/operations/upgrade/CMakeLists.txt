# Upgrades in place, and draining at a stop: docs/operate/upgrades.md.  `./dev suites upgrade` runs the long form of the first.
add_executable(upgrade_load load.cc ../../faults/node/history.cc)
target_link_libraries(upgrade_load PRIVATE PkgConfig::RDKAFKA fmt::fmt Threads::Threads)
muir_compat_test(upgrade 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/load_test.py $<TARGET_FILE:upgrade_load>)
foreach(name connections refusals)
  muir_compat_test(upgrade/${name} 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
