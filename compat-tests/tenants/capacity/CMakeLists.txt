muir_compat_test(tenant-limits 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/limits_test.py)
