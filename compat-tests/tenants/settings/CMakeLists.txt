# What a change of settings or a deletion leaves in force, and what it leaves behind.
foreach(name protections secrets topic_defaults offboarding)
  muir_compat_test(tenants/${name} 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
