# One tenant against another: docs/internals/tenant-isolation.md.  `./dev suites tenants` also runs them in front of Apache Kafka.
foreach(target broker proxy)
  foreach(name generated attempts)
    muir_compat_test(isolation/${name}/${target} 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py ${target})
  endforeach()
endforeach()
muir_compat_test(isolation/detectors 300 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/detectors_test.py)
