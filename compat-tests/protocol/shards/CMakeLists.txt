# What requests cost with many shards: docs/internals/architecture.md.
add_library(count_locks MODULE count_locks.cc)
set_target_properties(count_locks PROPERTIES PREFIX "" SUFFIX "")  # harness/test_targets.py builds it by its file name.
muir_compat_test(shards/crossings 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/crossings_test.py $<TARGET_FILE:count_locks>)
muir_compat_test(shards/moves 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/moves_test.py)
