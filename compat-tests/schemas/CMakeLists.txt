# The schema registry: docs/features/schemas.md.
foreach(name access api avro commands faults topic validation)
  muir_compat_test(schemas/${name} 900 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
foreach(name json protobuf python)
  muir_compat_test(schemas/${name} 900 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/references_test.py ${name})
endforeach()
