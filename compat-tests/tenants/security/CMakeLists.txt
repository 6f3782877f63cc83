muir_compat_test(tenant-security 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/security_test.py)
muir_compat_test(tenant-issuers 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/issuers_test.py)
