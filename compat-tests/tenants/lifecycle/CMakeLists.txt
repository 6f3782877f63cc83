# The life of a broker's tenants: docs/features/tenants.md.
foreach(name example one_broker disk cluster)
  muir_compat_test(tenants/${name} 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
