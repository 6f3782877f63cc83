# Links between clusters: docs/features/links.md.  Each NAME_test.py is the test compat/links/NAME.
file(GLOB scripts CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py)
list(TRANSFORM scripts REPLACE "_test\\.py$" "")
foreach(name ${scripts})
  muir_compat_test(links/${name} 900 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
