muir_compat_test(tenant-removal-table 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/table_test.py)
muir_compat_test(tenant-removal 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/removal_test.py)
