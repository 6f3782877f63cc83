muir_compat_test(tenant-work 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/work_test.py)
