# The proxy: docs/features/proxy.md.
muir_compat_test(proxy/forwarding 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/forwarding_test.py)
muir_compat_test(proxy/fake-upstream 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/fake_upstream_test.py)
muir_compat_test(proxy/switch 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/switch_test.py)
muir_compat_test(proxy/old-cluster 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/old_cluster_test.py)
muir_compat_test(proxy/rule-review 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/rule_review_test.py)
muir_compat_test(proxy/example 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/example_test.py)
set_tests_properties(compat/proxy/example PROPERTIES SKIP_RETURN_CODE 77)
