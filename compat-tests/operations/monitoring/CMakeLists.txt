# The admin listener and what is built on it: docs/operate/monitoring.md.
foreach(name metrics listener telemetry prometheus quotas cluster coordinators connections)
  muir_compat_test(monitoring/${name} 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
muir_compat_test(monitoring/datadog 600 /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/datadog_test.py)
set_tests_properties(compat/monitoring/prometheus PROPERTIES SKIP_RETURN_CODE 77)
