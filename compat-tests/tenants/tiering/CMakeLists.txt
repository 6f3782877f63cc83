# Tenants and encryption at rest with tiered storage.

muir_compat_test(tenants/tiering/limits 400 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/remote_limits_test.py)
muir_compat_test(tenants/tiering/keys 600 ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/shared_keys_test.py)
