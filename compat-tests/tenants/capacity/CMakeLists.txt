muir_compat_test(tenant-limits 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/limits_test.py)
muir_compat_test(tenants/maintenance 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/maintenance_test.py)
