# Protection and undelete: docs/operate/undelete.md.
foreach(name topics records tenants mass_deletion)
  muir_compat_test(undelete/${name} 900 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
