# The metrics of tenants (docs/operate/monitoring.md), and their bills (docs/start/hosting.md).
foreach(name tenant_metrics hosting_page)
  muir_compat_test(tenants/${name} 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
