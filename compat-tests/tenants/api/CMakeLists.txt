# The HTTP API and the commands for tenants, and the console of their users: docs/reference/http-api.md.
foreach(name operator self_service locks audit)
  muir_compat_test(tenants/api-${name} 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
endforeach()
