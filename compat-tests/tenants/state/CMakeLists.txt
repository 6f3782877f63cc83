# The limit for a tenant's state: docs/features/tenant-state.md.
foreach(name budget greedy)
  muir_compat_test(tenants/state/${name} 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
