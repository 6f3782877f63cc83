# The console: docs/operate/console.md.  `./dev suites console` runs *browser_test.py, which need Chromium.
muir_compat_test(console-api 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/api_test.py)
muir_compat_test(console-messages 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/messages_test.py)
muir_compat_test(console-roles 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/roles_test.py)
muir_compat_test(console-reverse-proxy 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/reverse_proxy_test.py)
muir_compat_test(console-cluster 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/cluster_test.py)
