muir_compat_test(topic-rules 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/topic_rules_test.py)
muir_compat_test(tenant-metadata 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/metadata_limits_test.py)
