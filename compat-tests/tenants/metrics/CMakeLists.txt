# The metrics of tenants (docs/operate/monitoring.md), their bills (docs/start/hosting.md) and their host names.
foreach(name tenant_metrics hosting_page bills addresses)
  muir_compat_test(tenants/${name} 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
