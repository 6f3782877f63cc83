# Authorization in the proxy: docs/features/proxy.md.  `./dev suites proxy-acl` runs both with Apache Kafka.
muir_compat_test(proxy-acl-matrix 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/proxy_matrix_test.py
                 $<TARGET_FILE:trace_player>)
muir_compat_test(proxy-access 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/proxy_access_test.py
                 $<TARGET_FILE:trace_player>)
